/* Reads the environment variables that several parts need. pgshim.c describes them. */
#include "environment.h"

#include <stdlib.h>

int is_active;
char socket_path[sizeof socket_path];
int timeout_ms = 30000;
char memory_folder[sizeof memory_folder], no_room_text[sizeof no_room_text], data_folder[sizeof data_folder];

int read_environment(void)
{
    const char *path = getenv("REDOUBT_SHIM_SOCKET"), *timeout = getenv("REDOUBT_SHIM_TIMEOUT_MS");
    const char *memory = getenv("REDOUBT_SHIM_MEMORY"), *no_room = getenv("REDOUBT_SHIM_NO_ROOM");
    if (!path || !*path) return 0;
    if (strlen(path) >= sizeof socket_path) die_with(ENAMETOOLONG, "REDOUBT_SHIM_SOCKET", path);
    strcpy(socket_path, path);
    if (timeout && atoi(timeout) > 0) timeout_ms = atoi(timeout);
    if (memory && strlen(memory) >= sizeof memory_folder) die_with(ENAMETOOLONG, "REDOUBT_SHIM_MEMORY", memory);
    if (memory) strcpy(memory_folder, memory);
    if (no_room) snprintf(no_room_text, sizeof no_room_text, "%s", no_room);
    return 1;
}

void find_data_folder(void)
{
    const char *data = getenv("REDOUBT_SHIM_DATA");
    if (!data || !realpath(data, data_folder)) *data_folder = 0;
}
