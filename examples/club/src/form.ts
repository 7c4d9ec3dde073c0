import type {SubmitEvent} from 'react';

/** Makes an `onSubmit` handler from a function that reads the form's text fields by name. */
export const submitted = (handle: (field: (name: string) => string, form: HTMLFormElement) => void) => (event: SubmitEvent<HTMLFormElement>) => {
  event.preventDefault();
  const data = new FormData(event.currentTarget);
  handle((name) => (data.get(name) ?? '') as string, event.currentTarget);
};
