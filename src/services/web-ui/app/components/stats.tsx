import type { ComponentChildren, JSX } from 'preact';

/** The key figures at the top of a screen. The children are {@link Stat}s. */
export function Stats({ children }: { readonly children: ComponentChildren }): JSX.Element {
  return <dl class="stats">{children}</dl>;
}

export function Stat(props: {
  readonly label: string;
  readonly isProblem?: boolean;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <div>
      <dt>{props.label}</dt> <dd class={props.isProblem === true ? 'problem' : undefined}>{props.children}</dd>
    </div>
  );
}
