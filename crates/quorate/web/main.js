// Starts the console: the login, the stream of changes, and rendering.

import { loadOperations } from './api/operations.js';
import { forgetSession, IS_HTTPS, logIn, refusalOf, resumeSession } from './api/session.js';
import { followUpdates } from './api/stream.js';
import { counted } from './format.js';
import { Layout } from './layout.js';
import { allProblems, applyUpdate, cluster, markDisconnected, resetState, subscribe } from './state.js';
import { h, render } from './vendor/preact.js';
import { Login } from './views/login.js';

const root = document.body.appendChild(document.createElement('div'));
const announcer = document.body.appendChild(document.createElement('div'));
root.id = 'page';
announcer.className = 'unseen';
announcer.setAttribute('role', 'status');

let isLoggedIn = false;
/** Why the last login has failed or ended. @type {Refusal | null} */
let loginError = null;
let isRenderScheduled = false;
let hasOperations = false;

function scheduleRender() {
    if (isRenderScheduled) return;
    isRenderScheduled = true;
    requestAnimationFrame(() => {
        isRenderScheduled = false;
        render(isLoggedIn ? h(Layout, null) : h(Login, { start, error: loginError }), root);
        const count = allProblems().length;
        document.title = [count > 0 && `(${count})`, cluster.service?.cluster, 'Quorate'].filter(Boolean).join(' ');
    });
}

/** Runs one session from its login to its end. @param {Credentials} [credentials] */
async function start(credentials) {
    try {
        if (credentials) await logIn(credentials);
        isLoggedIn = await resumeSession();
        scheduleRender();
        if (!isLoggedIn) return;
        loginError = await followUpdates(onUpdate, markDisconnected);
        forgetSession();
    } catch (error) {
        loginError = refusalOf(error);
    }
    isLoggedIn = false;
    resetState();
    scheduleRender();
}

/** The state is shown first, and the buttons follow. @param {Update} update */
function onUpdate(update) {
    applyUpdate(update);
    if (update.heartbeat && !hasOperations)
        loadOperations().then(() => {
            hasOperations = true;
            scheduleRender();
        }, console.warn);
}

/** @type {string[]} */
let sentences = [];
subscribe(scheduleRender, sentence => {
    if (sentences.length === 0) {
        // Batch the announcements, because each one interrupts a screen reader.
        setTimeout(() => {
            announcer.textContent = sentences.length > 4 ? counted(sentences.length, 'change') : sentences.join('. ');
            sentences = [];
        }, 500);
    }
    sentences.push(sentence);
});

const ticketInUrl = () => location.hash.match(/^#ticket=(\w+)$/)?.[1];

addEventListener('hashchange', () => (ticketInUrl() ? location.reload() : scheduleRender()));
addEventListener('keydown', event => {
    const isCommand = event.ctrlKey || event.metaKey;
    const isReload = event.key === 'F5' || (isCommand && event.key === 'r');
    if (isCommand && event.key === 'k') document.getElementById('search')?.focus();
    // On loopback a reload would end the login, and the page is always up to date.
    else if (!(isReload && isLoggedIn && !IS_HTTPS)) return;
    event.preventDefault();
});

const ticket = ticketInUrl();
if (ticket) history.replaceState(null, '', '#/overview');
start(ticket ? { ticket } : undefined);
