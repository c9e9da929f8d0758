/* Gives an unknown user ID a name, which initdb needs. Kubernetes may choose an ID that the image does not know (OpenShift). */
#include "../base/system.h"

#include <pwd.h>

#include "../base/dlsym.h"

EXPORT struct passwd *getpwuid(uid_t uid)
{
    static struct passwd nameless = { .pw_name = "redoubt", .pw_passwd = "x", .pw_gecos = "", .pw_dir = "/", .pw_shell = "/bin/false" };
    struct passwd *known;
    REAL(getpwuid);
    known = real ? real(uid) : NULL;
    if (known || uid != geteuid()) return known;
    nameless.pw_uid = uid;
    nameless.pw_gid = getegid();
    return &nameless;
}
