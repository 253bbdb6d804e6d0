// The sign-in screen. Returns to the previous screen afterwards.
import { render } from '../core/view.js';
import { go } from '../core/place.js';
import { signInForm } from '../parts/sign-in-form.js';

export function show(host, { returnTo }) {
  const draw = () => render(host, form.view());
  const form = signInForm({ draw, onDone: () => go(returnTo, { replace: true }) });
  draw();
  host.querySelector('input').focus();
}
