import { signal } from '@preact/signals';
import type { ComponentType, JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { messageOf } from '../../../../common/base/errors.ts';

/** A component that is loaded on its first render. If loading fails, the rest of the web UI still works. */
export function lazy<Props extends object>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  const loaded = signal<ComponentType<Props> | undefined>(undefined);
  const start = async (): Promise<void> => {
    loaded.value = await load().catch((error) => () => (
      <p class="lost">This panel failed to load: {messageOf(error)}</p>
    ));
  };
  return (props): JSX.Element | null => {
    useLayoutEffect(() => {
      if (loaded.value === undefined) void start();
    }, []);
    const Component = loaded.value;
    return Component === undefined ? null : <Component {...props} />;
  };
}
