/* The entry point of a program that defines wmain: converts the arguments from UTF-8 to UTF-16. A program with its own
 * main does not link this file from the archive. */
#include "text.h"
#include <stdio.h>
#include <stdlib.h>

int wmain(int count, unit **arguments, unit **environment);

static unit **wide(char **texts, size_t count)
{
    unit **all = calloc(count + 1, sizeof *all);
    for (size_t i = 0; all && i < count; i++) {
        all[i] = quorate_utf16_copy(texts[i]);
        if (!all[i])
            all = NULL;
    }
    if (!all) {
        fputs("No memory for the arguments\n", stderr);
        exit(EXIT_FAILURE);
    }
    return all;
}

int main(int count, char **arguments, char **environment)
{
    size_t variables = 0;
    while (environment[variables])
        variables++;
    /* The arrays live until the program exits. Volatile, so that the pointers are really stored and a leak checker does
     * not report them. */
    static unit **volatile wide_arguments, **volatile wide_environment;
    wide_arguments = wide(arguments, (size_t)count);
    wide_environment = wide(environment, variables);
    return wmain(count, wide_arguments, wide_environment);
}
