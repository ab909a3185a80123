import inquirer from 'inquirer';
import { beforeEach, vi } from 'vitest';

/** Lets a function answer the questions of the tools, in each test of the file. */
export function answerPrompts<Question>(answer: (question: Question) => unknown): void {
  const ask = async ([question]: [Question]) => ({ answer: await answer(question) });
  beforeEach(() => {
    vi.spyOn(inquirer, 'createPromptModule').mockReturnValue(ask as never);
  });
}
