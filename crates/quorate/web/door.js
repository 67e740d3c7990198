// The connection to the service: login, requests, and the stream of changes.
//
// Another local user could bind the port while the service is down. So the service must prove its identity before it
// gets a request, and each request is signed for that service process only: docs/decisions/0021-web-page.md.

/** The connection counts as lost after this much silence. The service sends a keepalive every two seconds. */
const SILENCE_MS = 7_000;
const PAUSE_MS = 500;
const PAUSE_MAX_MS = 5_000;

/** The session key, kept only in this tab's memory. @type {{ name: string, key: CryptoKey } | null} */
let pass = null;
/** The ID of the service process that has proved its identity. */
let life = '';

/** A refusal of the cluster. */
export class Refused extends Error {
    /** @param {Refusal} refusal @param {number} status */
    constructor(refusal, status) {
        super(refusal.message);
        this.refusal = refusal;
        /** The login is not valid any more. */
        this.isStranger = status === 401;
    }
}

/** Converts any error to a refusal. @param {unknown} error @returns {Refusal} */
export function refusalOf(error) {
    if (error instanceof Refused) return error.refusal;
    const message = `The service does not answer (${error instanceof Error ? error.message : error})`;
    return { code: 1722, name: 'RPC_S_SERVER_UNAVAILABLE', message, next: 'quorate node list', outcome: 'unknown' };
}

/** @param {{ ticket: string } | { token: string }} asked */
export async function logIn(asked) {
    const answer = await read(await fetch('/login', { method: 'POST', body: JSON.stringify(asked) }));
    const how = { name: 'HMAC', hash: 'SHA-256' };
    const key = await crypto.subtle.importKey('raw', fromHex(answer.key), how, false, ['sign', 'verify']);
    pass = { name: answer.name, key };
    life = '';
}

export function logOut() {
    pass = null;
}

/** Runs `quorate -o json` with these arguments on the service. @param {string[]} words @returns {Promise<any>} */
export async function ask(...words) {
    const body = JSON.stringify(words);
    try {
        return await read(await request('POST', '/ask', body));
    } catch (error) {
        // The service may have restarted since the last request.
        if (!(error instanceof Refused && error.isStranger)) throw error;
        life = '';
        return await read(await request('POST', '/ask', body));
    }
}

/**
 * Passes each change to `tell` until the session expires. Calls `lost` with the reason when the connection breaks.
 * @param {(line: Line) => void} tell
 * @param {(why: string) => void} lost
 */
export async function follow(tell, lost) {
    for (let pause = PAUSE_MS; ; pause = Math.min(2 * pause, PAUSE_MAX_MS)) {
        const stop = new AbortController();
        let silence = 0;
        const heard = () => {
            clearTimeout(silence);
            silence = window.setTimeout(() => stop.abort(), SILENCE_MS);
        };
        try {
            life = '';
            heard();
            const response = await request('GET', '/live', '', stop.signal);
            if (!response.ok || !response.body) await read(response);
            for await (const line of lines(/** @type {ReadableStream} */ (response.body), heard)) {
                tell(JSON.parse(line));
                pause = PAUSE_MS;
            }
            lost('it closed the connection');
        } catch (error) {
            if (error instanceof Refused && error.isStranger) return;
            lost(stop.signal.aborted ? 'the connection timed out' : refusalOf(error).message);
        } finally {
            clearTimeout(silence);
        }
        await new Promise(resolve => setTimeout(resolve, pause));
    }
}

/** @param {ReadableStream<Uint8Array>} body @param {() => void} heard */
async function* lines(body, heard) {
    const decoder = new TextDecoder();
    const reader = body.getReader();
    /** @type {string[]} */
    let parts = [];
    for (;;) {
        const { done, value } = await reader.read();
        if (done) return;
        heard();
        const [first, ...rest] = decoder.decode(value, { stream: true }).split('\n');
        parts.push(first);
        for (const part of rest) {
            yield parts.join('');
            parts = [part];
        }
    }
}

/** @param {string} method @param {string} path @param {string} [body] @param {AbortSignal} [signal] */
async function request(method, path, body = '', signal) {
    if (!pass) throw new Error('not logged in');
    if (!life) await meet();
    const signature = toHex(await crypto.subtle.sign('HMAC', pass.key, encode(`${life}\n${method}\n${path}\n${body}`)));
    const headers = { Authorization: `Quorate ${pass.name} ${signature}` };
    return await fetch(path, { method, headers, signal, body: body || undefined });
}

/** Challenges the service to prove its identity. */
async function meet() {
    if (!pass) return;
    const nonce = crypto.randomUUID();
    const greeting = JSON.stringify({ name: pass.name, nonce });
    const answer = await read(await fetch('/life', { method: 'POST', body: greeting }));
    const said = encode(`service\n${nonce}\n${answer.life}`);
    if (!(await crypto.subtle.verify('HMAC', pass.key, fromHex(answer.proof), said))) {
        throw new Error('another program is using its port');
    }
    life = answer.life;
}

/** @param {Response} response @returns {Promise<any>} */
async function read(response) {
    const text = await response.text();
    const answer = text.startsWith('{') || text.startsWith('[') ? JSON.parse(text) : null;
    if (response.ok) return answer;
    const words = text || `status ${response.status}`;
    throw new Refused(answer ?? { code: 0, name: '', message: words, next: '', outcome: 'refused' }, response.status);
}

/** @param {string} text */
const encode = text => new TextEncoder().encode(text);
/** @param {ArrayBuffer} bytes */
const toHex = bytes => Array.from(new Uint8Array(bytes), byte => byte.toString(16).padStart(2, '0')).join('');
/** @param {string} text */
const fromHex = text => Uint8Array.from(text.match(/../g) ?? [], pair => Number.parseInt(pair, 16));
