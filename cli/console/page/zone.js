// @ts-check
// Names the time zone in which the page shows and reads all times, which is the browser's.

/**
 * Returns a text such as "Europe/Berlin (UTC+01:00)", with the offset that applies at that time.
 * @param {Date} at
 * @returns {string}
 */
export function zoneName(at = new Date()) {
  const name = Intl.DateTimeFormat().resolvedOptions().timeZone;
  if (name === 'UTC') return name;
  const minutes = -Math.round(at.getTimezoneOffset());
  const digits = [Math.floor(Math.abs(minutes) / 60), Math.abs(minutes) % 60].map((part) => String(part).padStart(2, '0'));
  const offset = `UTC${minutes < 0 ? '-' : '+'}${digits.join(':')}`;
  return name ? `${name} (${offset})` : offset;
}
