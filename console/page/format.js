// SPDX-License-Identifier: GPL-2.0-or-later
// Numbers, times and names as people read them.

/** @param {number} n @param {string} noun */
export const count = (n, noun) => `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : "s"}`;

/**
 * A service's name as clusvcadm takes it.
 * @param {string} name
 */
export const shortName = (name) => name.replace(/^service:/, "");

/** @param {string} text */
export const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** @param {number} ms */
export const duration = (ms) => (ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(ms < 10000 ? 2 : 0)} s`);

/** @param {number} seconds */
export function age(seconds) {
  if (seconds < 60) return `${Math.max(0, Math.floor(seconds))} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} days`;
}

/**
 * Local time as 2026-12-25 23:45:08.
 * @param {number} seconds since the epoch
 */
export const date = (seconds) => new Date(seconds * 1000).toLocaleString("sv");

/** @param {number} size */
export function bytes(size) {
  const power = Math.min(5, Math.floor(Math.log2(Math.max(1, size)) / 10));
  return `${Number((size / 1024 ** power).toFixed(1))} ${["B", "KiB", "MiB", "GiB", "TiB", "PiB"][power]}`;
}

/** @param {number} seconds since the epoch */
export const clock = (seconds) => new Date(seconds * 1000).toTimeString().slice(0, 8);

/** @param {number} seconds since the epoch */
export const day = (seconds) => new Date(seconds * 1000).toDateString();

/** @param {number} ms of any size */
export const length = (ms) => (ms < 120000 ? duration(ms) : age(ms / 1000));

/**
 * Rounded down: a service that was down never shows 100 %.
 * @param {number} share
 */
export const percent = (share) => `${(Math.floor(share * 1e5) / 1e3).toFixed(3)} %`;
