// Commands that users paste into a POSIX shell. Text/ShellText.cs does the same for the CLI.
const plain = /^[\w.,:/@+-]+$/;
const controls = /[\u0000-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069]/;
const escapeByte = byte => plain.test(String.fromCharCode(byte)) ? String.fromCharCode(byte) : `\\${byte.toString(8).padStart(3, '0')}`;

function quote(value) {
  if (plain.test(value)) return value;
  // With only octal escapes, a shell without this syntax still reads one harmless word. NUL would end the word, so it is replaced.
  if (controls.test(value)) return `$'${[...new TextEncoder().encode(value.replaceAll('\0', '\ufffd'))].map(escapeByte).join('')}'`;
  // Backslashes go outside the quotes too, because fish treats them as escapes inside.
  return `'${value.replace(/['\\]/g, character => `'\\${character}'`)}'`;
}

/** A template tag that quotes every interpolated value. */
export const shell = (parts, ...values) => parts.reduce((command, part, index) => command + quote(String(values[index - 1])) + part);
