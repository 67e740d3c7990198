/* A resource library for tests of the resource host. The properties of a resource say what it does: Folder is where it leaves a line in `calls` for
 * each call and looks for files, and a property with the name of an entry point says how that behaves. */
#include <clusapi.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define RESOURCES 16
#define PROPERTY "QUORATE_PROPERTY_"

/* RESOURCE_HANDLE. */
typedef ptrdiff_t Handle;

typedef struct Resource {
    Handle handle;
    char **variables;
    const char *does;
    CLUSTER_RESOURCE_STATE pending, wanted;
    pthread_t worker;
    int has_worker;
    volatile int told;
} Resource;

static Resource resources[RESOURCES];
static void (*log_event)(Handle, LOG_LEVEL, PCWSTR, ...);

static Resource *of(Handle handle)
{
    return &resources[(size_t)handle % RESOURCES];
}

void QuorateSetResourceEnvironment(Handle handle, const char *const *variables)
{
    size_t count = 0;
    while (variables[count]) {
        count++;
    }
    char **copy = calloc(count + 1, sizeof *copy);
    for (size_t i = 0; i < count; i++) {
        copy[i] = strdup(variables[i]);
    }
    of(handle)->variables = copy;
}

static const char *property(const Resource *resource, const char *name)
{
    size_t prefix = strlen(PROPERTY), length = strlen(name);
    for (char **one = resource->variables; one && *one; one++) {
        if (!strncmp(*one, PROPERTY, prefix) && !strncmp(*one + prefix, name, length) && (*one)[prefix + length] == '=') {
            return *one + prefix + length + 1;
        }
    }
    return "";
}

static int has(const Resource *resource, const char *file)
{
    char path[512];
    snprintf(path, sizeof path, "%s/%s", property(resource, "FOLDER"), file);
    return !access(path, F_OK);
}

static void note(const Resource *resource, const char *file, const char *line)
{
    char path[512];
    snprintf(path, sizeof path, "%s/%s", property(resource, "FOLDER"), file);
    int out = open(path, O_CREAT | O_APPEND | O_WRONLY, 0600);
    if (out >= 0) {
        dprintf(out, "%s\n", line);
        close(out);
    }
}

#if VERSION > 1
static CLRES_CALLBACK_FUNCTION_TABLE callbacks;

static uint32_t report(const Resource *resource, CLUSTER_RESOURCE_STATE state, uint32_t check_point)
{
    RESOURCE_STATUS_EX status = {.ResourceState = state, .CheckPoint = check_point};
    status.ApplicationSpecificErrorCode = state == ClusterResourceFailed ? 77 : 0;
    return callbacks.SetResourceStatusEx(resource->handle, &status);
}
#else
static uint32_t (*set_status)(Handle, RESOURCE_STATUS *);

static uint32_t report(const Resource *resource, CLUSTER_RESOURCE_STATE state, uint32_t check_point)
{
    RESOURCE_STATUS status = {.ResourceState = state, .CheckPoint = check_point};
    return set_status(resource->handle, &status);
}
#endif

/* Reports progress until there is the file `go`, and then the state that is wanted, or that it has failed. */
static void *work(void *parameter)
{
    Resource *resource = parameter;
    uint32_t check_point = 0;
    while (!has(resource, "go")) {
        if (report(resource, resource->pending, ++check_point) || resource->told) {
            note(resource, "calls", "told to end");
            return NULL;
        }
        usleep(2000);
    }
    report(resource, strcmp(resource->does, "fails") ? resource->wanted : ClusterResourceFailed, ++check_point);
    return NULL;
}

static uint32_t act(Resource *resource, const char *call, const char *name)
{
    note(resource, "calls", call);
    resource->does = property(resource, name);
    if (!strcmp(resource->does, "crashes")) {
        abort();
    }
    while (!strcmp(resource->does, "hangs")) {
        pause();
    }
    if (!strcmp(resource->does, "works") || !strcmp(resource->does, "fails")) {
        resource->told = 0;
        resource->has_worker = !pthread_create(&resource->worker, NULL, work, resource);
        return ERROR_IO_PENDING;
    }
    return strcmp(resource->does, "is silent") ? (uint32_t)atoi(resource->does) : ERROR_IO_PENDING;
}

static void *begin(PCWSTR name, Handle handle)
{
    Resource *resource = of(handle);
    char pid[16];
    resource->handle = handle;
    note(resource, "calls", "open");
    snprintf(pid, sizeof pid, "%d", getpid());
    note(resource, "pids", pid);
    log_event(handle, LOG_WARNING, u"'%1' is opened by process %2!u!.\n", name, getpid());
    return strcmp(property(resource, "OPEN"), "refuses") ? resource : NULL;
}

static uint32_t go_online(Resource *resource)
{
    resource->pending = ClusterResourceOnlinePending;
    resource->wanted = ClusterResourceOnline;
    return act(resource, "online", "ONLINE");
}

static uint32_t go_offline(Resource *resource)
{
    resource->pending = ClusterResourceOfflinePending;
    resource->wanted = ClusterResourceOffline;
    return act(resource, "offline", "OFFLINE");
}

static void end(Resource *resource)
{
    if (resource->has_worker) {
        resource->told = 1;
        pthread_join(resource->worker, NULL);
        resource->has_worker = 0;
    }
}

static void LeverTerminate(void *resource)
{
    note(resource, "calls", "terminate");
    end(resource);
}

static void LeverClose(void *resource)
{
    end(resource);
    note(resource, "calls", "close");
}

static BOOL LeverLooksAlive(void *resource)
{
    note(resource, "calls", "looks alive");
#if VERSION > 1
    Resource *own = resource;
    callbacks.SetResourceLockedMode(own->handle, has(own, "busy"), 0);
    if (has(own, "broken inside")) {
        callbacks.SignalFailure(own->handle, 1, 7);
    }
    if (has(own, "broken")) {
        callbacks.SignalFailure(own->handle, 0, 42);
    }
#endif
    return !has(resource, "sick");
}

static BOOL LeverIsAlive(void *resource)
{
    act(resource, "is alive", "ISALIVE");
    return !has(resource, "sick");
}

/* Answers one code with its own input. */
static uint32_t echo(uint32_t code, const void *input, uint32_t input_size, void *output, uint32_t room, uint32_t *size)
{
    if (code != CLUSCTL_RESOURCE_UNKNOWN) {
        return ERROR_INVALID_FUNCTION;
    }
    *size = input_size;
    if (input_size > room) {
        return ERROR_MORE_DATA;
    }
    memcpy(output, input, input_size);
    return ERROR_SUCCESS;
}

#if VERSION > 2
/* What a call goes on with after it has returned. */
typedef struct Call {
    uint32_t code, input_size, room, *size;
    void *input, *output;
    int64_t context;
} Call;

static void *answer(void *parameter)
{
    Call call = *(Call *)parameter;
    free(parameter);
    callbacks.ExtendControlCall(call.context, 1000);
    callbacks.EndControlCall(call.context, echo(call.code, call.input, call.input_size, call.output, call.room, call.size));
    return NULL;
}

static uint32_t LeverControl(void *resource, uint32_t code, void *input, uint32_t input_size, void *output, uint32_t room, uint32_t *size,
                             int64_t context, BOOL *goes_on)
{
    (void)resource;
    Call *call = malloc(sizeof *call);
    pthread_t thread;
    *call = (Call){code, input_size, room, size, input, output, context};
    *goes_on = !pthread_create(&thread, NULL, answer, call);
    return *goes_on ? (uint32_t)pthread_detach(thread) : ERROR_NOT_ENOUGH_MEMORY;
}
#else
static uint32_t LeverControl(void *resource, uint32_t code, void *input, uint32_t input_size, void *output, uint32_t room, uint32_t *size)
{
    (void)resource;
    return echo(code, input, input_size, output, room, size);
}
#endif

#if VERSION > 1
static void *LeverOpen(PCWSTR name, HKEY key, Handle handle, uint32_t flags)
{
    return key || flags ? NULL : begin(name, handle);
}

static uint32_t LeverOnline(const void *resource, HANDLE *event, uint32_t flags, const uint8_t *input, uint32_t size, uint32_t reserved)
{
    return *event || flags || input || size || reserved ? ERROR_INVALID_PARAMETER : go_online((Resource *)resource);
}

static uint32_t LeverOffline(const void *resource, PCWSTR to, uint32_t flags, const uint8_t *input, uint32_t size, uint32_t reserved)
{
    return to || flags || input || size || reserved ? ERROR_INVALID_PARAMETER : go_offline((Resource *)resource);
}

static uint32_t LeverCancel(void *resource, uint32_t flags)
{
    note(resource, "calls", "cancel");
    return flags;
}

#define LEVER LeverOpen, LeverClose, LeverOnline, LeverOffline, LeverTerminate, LeverLooksAlive, LeverIsAlive, NULL, NULL, LeverControl, \
    NULL, LeverCancel

static CLRES_FUNCTION_TABLE table = {
#if VERSION == 2
    sizeof(CLRES_V2_FUNCTIONS), CLRES_VERSION_V2_00, {.V2Functions = {LEVER}},
#elif VERSION == 3
    sizeof(CLRES_V3_FUNCTIONS), CLRES_VERSION_V3_00, {.V3Functions = {LEVER}},
#else
    sizeof(CLRES_V4_FUNCTIONS), CLRES_VERSION_V4_00, {.V4Functions = {LEVER, NULL, NULL}},
#endif
};

uint32_t StartupEx(PCWSTR type, uint32_t least, uint32_t most, CLRES_CALLBACK_FUNCTION_TABLE *given, CLRES_FUNCTION_TABLE **out)
{
    if (least > table.Version || most < table.Version) {
        return ERROR_REVISION_MISMATCH;
    }
    callbacks = *given;
    log_event = (void (*)(Handle, LOG_LEVEL, PCWSTR, ...))(void *)given->LogEvent;
    *out = &table;
    return type[0] == u'L' ? ERROR_SUCCESS : ERROR_CLUSTER_RESNAME_NOT_FOUND;
}
#else
static uint32_t LeverTypeControl(PCWSTR type, uint32_t code, void *input, uint32_t input_size, void *output, uint32_t room, uint32_t *size)
{
    return type[0] == u'L' && code == CLUSCTL_RESOURCE_TYPE_UNKNOWN ? echo(CLUSCTL_RESOURCE_UNKNOWN, input, input_size, output, room, size)
                                                                    : ERROR_INVALID_FUNCTION;
}

static void *LeverOpen(PCWSTR name, HKEY key, Handle handle)
{
    return key ? NULL : begin(name, handle);
}

static uint32_t LeverOnline(void *resource, HANDLE *event)
{
    return *event ? ERROR_INVALID_PARAMETER : go_online(resource);
}

static uint32_t LeverOffline(void *resource)
{
    return go_offline(resource);
}

static CLRES_FUNCTION_TABLE table = {
    sizeof(CLRES_V1_FUNCTIONS),
    CLRES_VERSION_V1_00,
    {.V1Functions = {LeverOpen, LeverClose, LeverOnline, LeverOffline, LeverTerminate, LeverLooksAlive, LeverIsAlive, NULL, NULL, LeverControl,
                     LeverTypeControl}},
};

uint32_t Startup(PCWSTR type, uint32_t least, uint32_t most, uint32_t (*status)(Handle, RESOURCE_STATUS *),
                 void (*log)(Handle, LOG_LEVEL, PCWSTR, ...), CLRES_FUNCTION_TABLE **out)
{
    if (least > CLRES_VERSION_V1_00 || most < CLRES_VERSION_V1_00) {
        return ERROR_REVISION_MISMATCH;
    }
    set_status = status;
    log_event = log;
    *out = &table;
    return type[0] == u'L' ? ERROR_SUCCESS : ERROR_CLUSTER_RESNAME_NOT_FOUND;
}
#endif
