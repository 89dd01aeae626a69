// The dialog of a change. It shows the actorbroker command that does the same, and the broker then runs exactly that command.
import { preview, run } from './api.js';
import { el } from './dom.js';
import { commandText } from './parts.js';

const dialog = document.getElementById('dialog');

export const wholeNumber = { type: 'number', min: 0, step: 1 };
export const lines = text => text.split('\n').map(line => line.trim()).filter(Boolean);

/** field: { label, value, options: [[value, text]] for a list, rows for a text area, when: values => whether it applies, ...attributes } */
function inputOf(name, { label, value = '', options, rows, when, ...attributes }) {
  if (options) return el('select', { name, ...attributes }, options.map(([option, text]) => el('option', { value: option, selected: option === value }, text ?? option)));
  const input = el(rows ? 'textarea' : 'input', { name, rows, spellcheck: 'false', autocomplete: 'off', ...attributes });
  input.value = value;
  return input;
}

/**
 * change: {
 *   title, run: the text of the button, fields, note,
 *   loses: what will be lost, which makes it a destructive change; confirm: a name that must be typed,
 *   commands: values => the arguments of each command; input: values => standard input; hidesInput: true for a password,
 *   preview: values => a command that changes nothing and shows the effect; result: output => text; leaves: the page afterward
 * }
 */
export function openDialog(change, onChanged) {
  const fields = { ...change.fields, ...change.confirm && { confirm: { label: `To confirm, type ${change.confirm}`, required: true } } };
  const inputs = Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, inputOf(name, field)]));
  const labels = Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, el('label', null, field.label, inputs[name])]));
  const read = () => Object.fromEntries(Object.entries(inputs).map(([name, input]) => [name, input.value]));
  const command = el('pre.command', { tabindex: 0, role: 'group', 'aria-label': 'Equivalent command' });
  const output = el('pre.output', { role: 'status', tabindex: 0, hidden: true });
  const submit = el(change.loses ? 'button.danger' : 'button.main', null, change.run);
  const close = el('button', { type: 'button', autofocus: Object.keys(fields).length === 0, click: () => dialog.close() }, 'Cancel');
  /** Counts requests, so that a late preview never replaces a newer result. */
  let latest = 0;
  let previewTimer = 0;
  let previewing = new AbortController();

  function stopPreview() {
    clearTimeout(previewTimer);
    previewing.abort();
    previewing = new AbortController();
    latest++;
  }

  function update(event) {
    const values = read();
    for (const [name, field] of Object.entries(fields)) labels[name].hidden = inputs[name].disabled = field.when?.(values) === false;
    inputs.confirm?.setCustomValidity(values.confirm === change.confirm ? '' : `Type ${change.confirm} to confirm.`);
    const input = change.hidesInput ? undefined : change.input?.(values);
    command.replaceChildren(el('code', null, change.commands(values).map((words, i) => [i > 0 && '\n$ ', commandText(words, input)])));
    submit.hidden = false;
    if (!change.preview || submit.disabled || event?.target === inputs.confirm && event) return;
    stopPreview();
    output.hidden = true;
    if (Object.values(inputs).every(each => each === inputs.confirm || each.disabled || each.validity.valid))
      previewTimer = setTimeout(() => show(async () => `Preview:\n${withoutHints(await preview(change.preview(values), previewing.signal))}`), 300);
  }

  /** Returns whether the work has succeeded. */
  async function show(work) {
    const mine = ++latest;
    output.hidden = false;
    output.className = 'output';
    output.textContent = '…';
    const [text, isGood] = await work().then(result => [result, true], error => [error.message, false]);
    if (mine !== latest) return isGood;
    output.textContent = text;
    output.classList.toggle('bad', !isGood);
    return isGood;
  }

  async function execute(event) {
    event.preventDefault();
    if (submit.disabled || submit.hidden) return;
    stopPreview();
    submit.disabled = true;
    close.textContent = 'Continue in the background';
    const values = read();
    const isDone = await show(async () => {
      const outputs = [];
      for (const words of change.commands(values)) outputs.push(await run(words, change.input?.(values)));
      const text = outputs.join('\n').trim();
      return change.result?.(text) ?? (text || 'Done.');
    });
    submit.disabled = false;
    close.textContent = 'Cancel';
    onChanged();
    if (!isDone) return;
    submit.hidden = true; // A second click must not repeat the change.
    close.textContent = 'Close';
    close.focus();
    if (change.leaves && submit.isConnected && dialog.open) location.hash = change.leaves;
  }

  dialog.replaceChildren(el('form', { input: update, submit: execute },
    el('h2', { id: 'dialog-title' }, change.title), change.loses && el('p.loses', null, change.loses), change.note && el('p', null, change.note),
    Object.values(labels), command, output, el('div.tools', null, close, submit)));
  dialog.onclose = () => !dialog.open && stopPreview();
  update();
  if (!dialog.open) dialog.showModal();
}

/** The button replaces the advice to add --execute. */
const withoutHints = text => text.split('\n').filter(line => !line.includes('Add --execute')).join('\n').trim();
