import inquirer from 'inquirer';
import { beforeEach, vi } from 'vitest';

/** Mocks the tools' prompts with a function, in each test of the file. */
export function answerPrompts<Question>(answer: (question: Question) => unknown): void {
  const ask = async ([question]: [Question]) => ({ answer: await answer(question) });
  beforeEach(() => {
    vi.spyOn(inquirer, 'createPromptModule').mockReturnValue(ask as never);
  });
}
