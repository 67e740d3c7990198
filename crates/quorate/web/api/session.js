// The login, and signed requests.
//
// Another local user could bind the loopback port while the service is down. So the service must prove its identity
// before it gets a request, and each request is signed for that process only: docs/decisions/0021-web-console.md.

/** Only over HTTPS can nobody else serve a page that reads what this one has stored. */
export const IS_HTTPS = location.protocol === 'https:';
const STORAGE_KEY = 'quorate-session';
const LOGOUT_TIMEOUT_MS = 2_000;

/** @type {{ name: string, key: CryptoKey } | null} */
let session = null;
/** The ID of the service process that has proved its identity. */
let incarnation = '';

export class HttpError extends Error {
    /** @param {Refusal} refusal @param {number} status */
    constructor(refusal, status) {
        super(refusal.message);
        this.refusal = refusal;
        this.status = status;
    }
}

/** Converts any error to a refusal. @param {unknown} error @returns {Refusal} */
export function refusalOf(error) {
    if (error instanceof HttpError) return error.refusal;
    const message = `The service does not answer (${error instanceof Error ? error.message : error})`;
    return { code: 1722, name: 'RPC_S_SERVER_UNAVAILABLE', message, next: 'quorate node list', outcome: 'unknown' };
}

/** @param {Credentials} credentials */
export async function logIn(credentials) {
    const granted = await post('/login', credentials);
    await adopt(granted);
    if (IS_HTTPS) localStorage.setItem(STORAGE_KEY, JSON.stringify(granted));
}

/** Continues the stored session, and returns whether there is one. */
export async function resumeSession() {
    const stored = IS_HTTPS && localStorage.getItem(STORAGE_KEY);
    if (stored) await adopt(JSON.parse(stored));
    return session !== null;
}

/** @param {{ name: string, key: string }} granted */
async function adopt({ name, key }) {
    const algorithm = { name: 'HMAC', hash: 'SHA-256' };
    session = { name, key: await crypto.subtle.importKey('raw', fromHex(key), algorithm, false, ['sign', 'verify']) };
    incarnation = '';
}

/** Ends the login in the cluster too, so that a copy of the key is useless. The key is deleted in any case. */
export async function logOut() {
    try {
        await signedFetch('POST', '/logout', '', AbortSignal.timeout(LOGOUT_TIMEOUT_MS));
    } catch (error) {
        console.warn(error);
    }
    forgetSession();
}

export function forgetSession() {
    session = null;
    if (IS_HTTPS) localStorage.removeItem(STORAGE_KEY);
}

// A logout applies to all tabs.
addEventListener('storage', event => event.key === STORAGE_KEY && !event.newValue && location.reload());

/** After a lost connection, whoever has the port must prove its identity again. */
export function distrustService() {
    incarnation = '';
}

/**
 * Returns the response if it is a success.
 * @param {string} method
 * @param {string} path
 * @param {string} body
 * @param {AbortSignal} [signal]
 */
export async function signedFetch(method, path, body, signal) {
    const url = new URL(path, location.origin);
    const attempt = async () => {
        if (!session) throw new Error('not logged in');
        const { name, key } = session;
        incarnation ||= await challenge(name, key, signal);
        const signed = encode([incarnation, method, url.pathname + url.search, body].join('\n'));
        const headers = { Authorization: `Quorate ${name} ${toHex(await crypto.subtle.sign('HMAC', key, signed))}` };
        return await fetch(url, { method, headers, signal, body: body || undefined });
    };
    const response = await attempt();
    if (response.status !== 401) return await successOf(response);
    // The service may have restarted, or the address may have moved to another node.
    distrustService();
    return await successOf(await attempt());
}

/** @param {string} name @param {CryptoKey} key @param {AbortSignal} [signal] @returns {Promise<string>} */
async function challenge(name, key, signal) {
    const nonce = crypto.randomUUID();
    const { life, proof } = await post('/life', { name, nonce }, signal);
    if (await crypto.subtle.verify('HMAC', key, fromHex(proof), encode(`service\n${nonce}\n${life}`))) return life;
    throw new Error('another program is using its port');
}

/** @param {string} path @param {object} body @param {AbortSignal} [signal] */
const post = async (path, body, signal) =>
    (await successOf(await fetch(path, { method: 'POST', body: JSON.stringify(body), signal }))).json();

/** @param {Response} response */
export async function successOf(response) {
    if (response.ok) return response;
    const text = await response.text();
    const plain = { code: 0, name: '', message: text || `status ${response.status}`, next: '', outcome: 'unknown' };
    throw new HttpError(text.startsWith('{') ? JSON.parse(text) : plain, response.status);
}

/** @param {string} text */
const encode = text => new TextEncoder().encode(text);
/** @param {ArrayBuffer} bytes */
const toHex = bytes => Array.from(new Uint8Array(bytes), byte => byte.toString(16).padStart(2, '0')).join('');
/** @param {string} text */
const fromHex = text => Uint8Array.from(text.match(/../g) ?? [], pair => Number.parseInt(pair, 16));
