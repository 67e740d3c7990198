/* Reads console keys immediately, without Enter and without echo. Input that is not a console is read as is. */
#include <poll.h>
#include <stdio.h>
#include <termios.h>
#include <unistd.h>

static int is_there(void)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    return poll(&input, 1, 0) > 0;
}

/* Runs `call` with line buffering and echo turned off. */
static int at_once(int (*call)(void))
{
    struct termios before, now;
    int is_console = tcgetattr(STDIN_FILENO, &before) == 0;
    if (is_console) {
        now = before;
        now.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
        tcsetattr(STDIN_FILENO, TCSANOW, &now);
    }
    int answer = call();
    if (is_console)
        tcsetattr(STDIN_FILENO, TCSANOW, &before);
    return answer;
}

static int next(void)
{
    unsigned char key;
    return read(STDIN_FILENO, &key, 1) == 1 ? key : EOF;
}

int quorate_kbhit(void)
{
    return at_once(is_there);
}

int quorate_getch(void)
{
    return at_once(next);
}
