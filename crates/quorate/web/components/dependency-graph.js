// The resources of a group. Those that start first are on the left, and lines lead to what depends on them.

import { workloadBadge } from '../format.js';
import { panelLink } from '../router.js';
import { h } from '../vendor/preact.js';

const WIDTH = 168;
const HEIGHT = 62;
const GAP_X = 44;
const GAP_Y = 14;

/** The names in an expression such as `[Disk] and ([Address 1] or [Address 2])`. @param {ResourceView} resource */
const providers = ({ dependencies }) => [...(dependencies ?? '').matchAll(/\[([^\]]*)\]/g)].map(([, name]) => name);

/** @param {ResourceView[]} resources */
export function dependencyGraph(resources) {
    if (resources.length === 0) return h('p', { class: 'none' }, 'This group has no resources.');
    const places = place(resources);
    const at = (/** @type {string} */ name) => places.get(name);
    const lines = resources.flatMap(resource => {
        const to = at(resource.name);
        // One of several providers is enough.
        const isChoice = / or /.test(resource.dependencies ?? '');
        return providers(resource).flatMap(name => {
            const from = at(name);
            if (!from || !to) return [];
            const [x1, y1, x2, y2] = [from.x + WIDTH, from.y + HEIGHT / 2, to.x, to.y + HEIGHT / 2];
            const middle = (x1 + x2) / 2;
            return h('path', {
                class: isChoice ? 'choice' : '',
                d: `M${x1} ${y1}C${middle} ${y1} ${middle} ${y2} ${x2} ${y2}`,
            });
        });
    });
    const width = Math.max(...[...places.values()].map(({ x }) => x)) + WIDTH;
    const height = Math.max(...[...places.values()].map(({ y }) => y)) + HEIGHT;
    return h(
        'div',
        { class: 'drawing', tabIndex: 0, role: 'region', 'aria-label': 'Resources and their dependencies' },
        h('svg', { width, height, 'aria-hidden': 'true' }, lines),
        h(
            'ul',
            { style: { width: `${width}px`, height: `${height}px` } },
            resources.map(it => box(it, at(it.name))),
        ),
    );
}

/** @param {ResourceView} resource @param {{ x: number, y: number } | undefined} at */
function box(resource, at) {
    const { name, type, state: now, dependencies, status_text: said, maintenance } = resource;
    return h(
        'li',
        {
            key: resource.id,
            title: said ?? undefined,
            style: { left: `${at?.x}px`, top: `${at?.y}px`, width: `${WIDTH}px`, height: `${HEIGHT}px` },
        },
        panelLink('resource', name, resource.id),
        h('span', { class: 'quiet' }, type),
        workloadBadge(now),
        maintenance && h('span', { class: 'quiet' }, ' maintenance'),
        dependencies && h('span', { class: 'unseen' }, `depends on ${dependencies}`),
    );
}

/** Places each resource to the right of its dependencies. @param {ResourceView[]} resources */
function place(resources) {
    const byName = new Map(resources.map(resource => [resource.name, resource]));
    /** @type {Map<string, number>} */
    const steps = new Map();
    const step = (/** @type {ResourceView} */ resource) => {
        const known = steps.get(resource.name);
        if (known !== undefined) return known;
        // The cluster refuses dependency cycles, but this entry would end the recursion even if there were one.
        steps.set(resource.name, 0);
        const before = providers(resource).flatMap(name => byName.get(name) ?? []);
        /** @type {number} */
        const own = before.reduce((last, provider) => Math.max(last, step(provider) + 1), 0);
        steps.set(resource.name, own);
        return own;
    };
    /** @type {number[]} */
    const filled = [];
    return new Map(
        resources.map(resource => {
            const column = step(resource);
            const row = filled[column] ?? 0;
            filled[column] = row + 1;
            return [resource.name, { x: column * (WIDTH + GAP_X), y: row * (HEIGHT + GAP_Y) }];
        }),
    );
}
