/* initdb needs a name for its user, and a Kubernetes cluster may choose a user ID that the image does not know (OpenShift). */
#include "../base/system.h"

#include <pwd.h>

#include "../base/dlsym.h"

EXPORT struct passwd *getpwuid(uid_t uid)
{
    static struct passwd *(*real)(uid_t);
    static struct passwd nameless = { .pw_name = "redoubt", .pw_passwd = "x", .pw_gecos = "", .pw_dir = "/", .pw_shell = "/bin/false" };
    struct passwd *known;
    if (!real) *(void **) &real = dlsym(RTLD_NEXT, "getpwuid");
    known = real ? real(uid) : NULL;
    if (known || uid != geteuid()) return known;
    nameless.pw_uid = uid;
    nameless.pw_gid = getegid();
    return &nameless;
}
