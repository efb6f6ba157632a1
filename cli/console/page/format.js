// Numbers and times as people read them. What is not known is a dash, never a zero.

const known = (format) => (value) => value == null ? '–' : format(value);
const short = (value) => String(+value.toPrecision(3));

function scaled(value, units) {
  let index = 0;
  for (; Math.abs(value) >= 999.5 && index < units.length - 1; ++index) value /= 1000;
  return short(value) + units[index];
}

// As the command line and the doctor's findings have it (operator/doctor/rules/words.h).
function binary(value) {
  if (value < 1024) return `${value} B`;
  let index = 0;
  for (value /= 1024; value >= 1023.95; value /= 1024) ++index;
  return `${value.toFixed(1)} ${'KMGTPE'[index]}iB`;
}

export const number = known((value) => value.toLocaleString('en-US'));
export const lagText = ({lag, lagAtLeast}) => (lag != null && lagAtLeast ? 'at least ' : '') + number(lag);
export const compact = known((value) => scaled(value, ['', 'k', 'M', 'G', 'T']));
export const bytes = known(binary);
export const byteRate = known((value) => bytes(Math.round(value)) + '/s');
export const rate = known((value) => compact(+value.toFixed(1)) + '/s');
export const count = (value, one, many = one + 's') => `${number(value)} ${value === 1 ? one : many}`;

export const duration = known((ms) => {
  if (ms < 999.5) return short(ms) + ' ms';
  if (ms < 120e3) return short(ms / 1e3) + ' s';
  if (ms < 7200e3) return Math.round(ms / 60e3) + ' min';
  return ms < 48 * 3600e3 ? short(ms / 3600e3) + ' h' : short(ms / 86400e3) + ' days';
});

const two = (value) => String(value).padStart(2, '0');

// In the browser's zone; with the day when it is not today.
export function time(ms, withMillis = false) {
  const at = new Date(ms);
  if (ms == null || ms < 0 || Number.isNaN(+at)) return '–';
  const isToday = at.toDateString() === new Date().toDateString();
  const day = isToday ? '' : `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())} `;
  const millis = withMillis ? '.' + String(at.getMilliseconds()).padStart(3, '0') : '';
  return `${day}${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}${millis}`;
}
