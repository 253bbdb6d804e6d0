// Human-readable formatting of numbers, names and times.
const number = new Intl.NumberFormat('en', { useGrouping: true });
const names = new Intl.ListFormat('en');
export const count = value => number.format(value).replaceAll(',', '\u2009');
const brief = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });
const prefixes = { K: 'k', B: 'G' };
/** Formats with three significant digits: "1.23K/s", "45 ms", "8 kbit/s". */
export const short = (value, unit) => unit.startsWith('bit')
  ? brief.format(value).replace(/[A-Z]?$/, size => `\u00a0${prefixes[size] ?? size}${unit}`)
  : brief.format(value) + (/^(\/|$)/.test(unit) ? unit : `\u00a0${unit}`);
export const many = (value, one, more = one + 's') => `${count(value)}\u00a0${value === 1 ? one : more}`;
export const bytes = value => value < 1024 ? `${value}\u00a0B` : value < 1048576 ? `${(value / 1024).toFixed(1)}\u00a0KB` : `${(value / 1048576).toFixed(1)}\u00a0MB`;

/** Formats a truncated list of names: "a, b, and 3 more". */
export const list = (all, most = 4) => names.format(all.length > most ? [...all.slice(0, most), `${count(all.length - most)} more`] : all);

export const time = ms => ms < 1 ? 'under 1\u00a0ms' : ms < 1000 ? `${Math.round(ms)}\u00a0ms` : ms < 90_000 ? `${(ms / 1000).toFixed(ms < 10_000 ? 1 : 0)}\u00a0s` : `${Math.round(ms / 60_000)}\u00a0min`;

/** Formats a local time in ISO 8601 order: "2027-02-21 14:05:09". */
export const dateTime = at => new Date(new Date(at) - new Date(at).getTimezoneOffset() * 60_000).toISOString().replace('T', ' ').slice(0, -5);

const dateOf = at => dateTime(at).split(' ')[0];

/** Only the style `medium` has seconds. */
export const timeOfDay = (at, style = 'short') => dateTime(at).slice(-8, style === 'medium' ? undefined : -3);

/** Formats a time of day, with the date unless it is today. */
export const clock = (at, style) => `${dateOf(at) === dateOf(Date.now()) ? '' : `${dateOf(at)} `}${timeOfDay(at, style)}`;

/** Formats the start of a failure: "since 14:05", "since before 14:05", or nothing if the start is unknown. Upper bounds are rounded up. */
export const since = start => !start ? '' : start.beganEarlier ? `since before ${clock(Math.ceil(start.time / 1000) * 1000, 'medium')}` : `since ${clock(start.time)}`;

/** Formats a Go duration such as "1m2.5s" or "3.0362ms", rounded for display. */
export function duration(text) {
  const units = { h: 3_600_000, m: 60_000, s: 1000, ms: 1, 'µs': 0.001, ns: 0.000001 };
  return time([...text.matchAll(/([\d.]+)(h|ms|µs|ns|m|s)/g)].reduce((sum, [, value, unit]) => sum + value * units[unit], 0));
}
