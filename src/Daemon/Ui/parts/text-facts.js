// Helpers for text and binary values: summary line, JSON validation, hex dump and download.
import { h } from '../core/view.js';

const largestJson = 200_000, mostBytes = 4096;

export const facts = all => h('p', { class: 'facts' }, all.filter(Boolean).join('  ·  '));

export function json(text) {
  if (!/^\s*[{[]/.test(text ?? '') || text.length > largestJson) return false;
  try {
    JSON.parse(text);
    return 'valid JSON';
  } catch (fault) {
    const line = /\bline (\d+) column/.exec(fault.message)?.[1];
    return line ? `not valid JSON in line ${line}` : 'not valid JSON';
  }
}

export function hex(all) {
  const lines = [];
  for (let at = 0; at < Math.min(all.length, mostBytes); at += 16) {
    const part = [...all.subarray(at, at + 16)];
    lines.push(`${at.toString(16).padStart(6, '0')}  ${part.map(byte => byte.toString(16).padStart(2, '0')).join(' ').padEnd(47)}  ${part.map(byte => byte > 31 && byte < 127 ? String.fromCharCode(byte) : '·').join('')}`);
  }
  if (all.length > mostBytes) lines.push(`… and ${all.length - mostBytes} more bytes`);
  return lines.join('\n');
}

/** Downloads in-memory data as a file. */
export function save(name, parts, type = 'application/octet-stream') {
  const address = URL.createObjectURL(new Blob(parts, { type })), link = document.createElement('a');
  link.href = address;
  link.download = name || 'value';
  link.click();
  setTimeout(() => URL.revokeObjectURL(address), 60_000);
}
