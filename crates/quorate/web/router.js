// The address of the page is `#/VIEW`, followed by `/KIND/NAME/TAB` while a panel is open.

import { h } from './vendor/preact.js';

export function currentRoute() {
    try {
        const [, view = '', kind = '', name = '', tab = ''] = location.hash.split('/').map(decodeURIComponent);
        return { view: view || 'overview', kind, name, tab };
    } catch {
        return { view: 'overview', kind: '', name: '', tab: '' };
    }
}

/** The address of a panel beside the current view. @param {string[]} parts kind, name and tab */
export const panelUrl = (...parts) => `#/${[currentRoute().view, ...parts].map(encodeURIComponent).join('/')}`;

/** @param {string} kind @param {string} name @param {string} [id] which survives a rename */
export const panelLink = (kind, name, id = name) => h('a', { href: panelUrl(kind, id) }, name);

/** @param {string} kind @param {string} name */
export function openPanel(kind, name) {
    location.hash = panelUrl(kind, name);
}

export function closePanel() {
    location.hash = panelUrl();
    /** @type {HTMLElement | null} */ (
        document.querySelector('main [role=grid]') ?? document.querySelector('main')
    )?.focus();
}
