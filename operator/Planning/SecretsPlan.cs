using System.Text;
using k8s.Models;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Secrets are desired state. A password that somebody changes is handed to PostgreSQL, and the connection strings get it first; a
/// Secret that is deleted comes back with the password it had.
/// </summary>
internal static class SecretsPlan
{
    private const string Key = "password";

    public static void Plan(PlanDraft draft)
    {
        var cluster = draft.Cluster;
        var superuser = Keep(draft, Names.SuperuserSecret(draft.Name), s => SecretBuilder.Superuser(cluster, s, draft.Authorities));
        var app = Keep(draft, Names.AppSecret(draft.Name), s => SecretBuilder.App(cluster, s, draft.Authorities));
        KeepRoles(draft);
        draft.SecretsHash = superuser is null || app is null ? null : HashOf(draft, superuser, app);
        HandOver(draft);
    }

    /// <summary>Writes on a new pod which secrets it starts with.</summary>
    public static void Stamp(PlanDraft draft, V1Pod pod)
    {
        if (pod.IsCompute() && draft.SecretsHash is { } secrets)
        {
            pod.Metadata.Annotations[Names.SecretsHashAnnotation] = secrets;
        }
    }

    /// <summary>The password that a Secret holds; null when it holds none. Line ends alone are none: the agent takes them for the end of the file.</summary>
    public static string? PasswordIn(V1Secret? secret) =>
        secret?.Data is { } data && data.TryGetValue(Key, out var value) && value.AsSpan().TrimEnd("\r\n"u8).Length > 0 ? Encoding.UTF8.GetString(value) : null;

    /// <returns>The password in force from now on; null when it is not known before the Secret is made.</returns>
    private static string? Keep(PlanDraft draft, string name, Func<string, V1Secret> build)
    {
        var existing = draft.Snapshot.Secrets.FirstOrDefault(s => s.Metadata.Name == name);
        if (PasswordIn(existing) is { } text)
        {
            draft.Apply(build(text));
            return text;
        }

        var known = draft.Snapshot.LostPasswords.GetValueOrDefault(name);
        var restored = known ?? draft.Snapshot.NewPassword();
        if (existing is null)
        {
            // Created, not applied: should one exist that was not seen yet, its password must win.
            PlannedEvent[] told = draft.OldStatus.ComputeGeneration is null ? []
                : [known is not null
                    ? new PlannedEvent(true, "SecretRestored", $"Secret {name} was deleted and is recreated with the same password")
                    : new PlannedEvent(true, "SecretRenewed", $"Secret {name} is gone and is recreated with a new password; the role gets that password: read the Secret again")];
            draft.Create(build(restored), $"{name} is missing", told);
            return known;
        }

        draft.Apply(build(restored));
        draft.Event("SecretRenewed", $"Secret {name} had no password and gets {(known is null ? "a new one" : "the last one back")}", warning: true);
        return restored;
    }

    /// <summary>Declared roles that may log in have a password each; the application's own has its Secret.</summary>
    private static List<string> RolesWithPassword(PlanDraft draft) =>
        [.. (draft.Spec.Roles ?? []).Where(r => r.Login && r.Name != draft.Spec.Database.Owner).Select(r => r.Name)];

    private static void KeepRoles(PlanDraft draft)
    {
        var roles = RolesWithPassword(draft);
        if (roles.Count == 0)
        {
            return;
        }

        var existing = Roles(draft);
        var secret = SecretBuilder.Roles(draft.Cluster, roles.ToDictionary(r => r, r => Text(existing, r) ?? draft.Snapshot.NewPassword()));
        if (existing is null)
        {
            draft.Create(secret, $"{secret.Metadata.Name} is missing");
        }
        else
        {
            draft.Apply(secret);
        }
    }

    private static V1Secret? Roles(PlanDraft draft) => draft.Snapshot.Secrets.FirstOrDefault(s => s.Metadata.Name == Names.RolesSecret(draft.Name));

    private static string? Text(V1Secret? secret, string key) => secret?.Data is { } data && data.TryGetValue(key, out var value) && value.Length > 0 ? Encoding.UTF8.GetString(value) : null;

    /// <summary>Of all passwords that the compute pod sees.</summary>
    private static string HashOf(PlanDraft draft, string superuser, string app) =>
        PodParts.Hash(superuser + '\0' + app + string.Concat(RolesWithPassword(draft).Select(r => '\0' + r + '\0' + Text(Roles(draft), r))));

    private static V1Pod? Current(PlanDraft draft) => draft.ComputePods.LastOrDefault(p => !p.IsTerminating() && !p.IsTerminal());

    /// <summary>Tells the kubelet that the pod's mounts are to be renewed at once: it does so for a pod that changes.</summary>
    private static void HandOver(PlanDraft draft)
    {
        if (draft.SecretsHash is not { } wanted || Current(draft) is not { } pod || pod.Metadata.Annotation(Names.SecretsHashAnnotation) == wanted)
        {
            return;
        }

        draft.Steps.Add(new PlanStep.AnnotatePod(
            ObjectKey.Of(pod),
            new Dictionary<string, string> { [Names.SecretsHashAnnotation] = wanted },
            "a password has changed")
        {
            Told = pod.Metadata.Annotation(Names.SecretsHashAnnotation) is null ? []
                : [new PlannedEvent(false, "PasswordChanged", "A password in a Secret has changed and is being set in PostgreSQL")],
        });
    }
}
