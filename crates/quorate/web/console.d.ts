// The types that the modules of the console share.

type Content = import('preact').ComponentChildren;
/** The parameters of a request, or the entries of a form. */
type Values = Record<string, any>;
type Credentials = { ticket: string } | { token: string };

interface Query<T> {
    data?: T;
    note?: string | null;
    error?: Refusal;
}

interface Column<T> {
    name: string;
    class?: string;
    cell: (row: T) => Content;
}

interface PanelProps {
    /** Name or ID. */
    name: string;
    tab: string;
}

interface Operation {
    id: string;
    method: string;
    path: string;
    summary: string;
    description: string;
    command: string;
    rights: string;
    fields: Field[];
}

/** A parameter of an operation, as a form shows it. */
interface Field {
    name: string;
    /** A type of JSON Schema, or `text` for several lines. */
    type: string;
    location?: string;
    label?: string;
    help?: string;
    /** What applies if the field is left empty. */
    fallback?: string | number;
    isRequired?: boolean;
    isPositional?: boolean;
    /** The text can be loaded from a file. */
    isFile?: boolean;
    /** An empty value is sent instead of being left out. */
    mayBeEmpty?: boolean;
    /** The placeholder in the command's help, such as NODE. */
    valueName?: string;
    choices?: string[];
    choiceLabels?: Record<string, string>;
    suggestions?: string[];
    /** The resource type whose properties are suggested. */
    resourceType?: string;
}

/** What the dialog needs to know. By default, its form has all parameters of the operation. */
interface Change {
    title: string;
    summary?: string;
    operation: string;
    /** Parameters that are not in the form. */
    fixed?: Values;
    /** The initial entries. */
    values?: Values;
    /** The optional fields that are not under "More options". */
    primary?: string[];
    /** The only fields. */
    only?: string[];
    /** Adjustments of single fields. */
    fields?: Record<string, Partial<Field>>;
    /** Other fields than those of the operation, for `toRequest` to translate. */
    form?: Field[];
    toRequest?: (entered: Values) => Values;
    onApplied?: (request: Values) => void;
    /** The user first chooses one of these. */
    alternatives?: Change[];
}
