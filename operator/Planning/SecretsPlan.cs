using System.Text;
using k8s.Models;
using Redoubt.Control.Resources;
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
        var superuser = Keep(
            draft, cluster.SuperuserSecret(), "postgres", draft.Spec.SuperuserSecret, s => SecretBuilder.Superuser(cluster, s, draft.Authorities));
        var app = Keep(
            draft, cluster.AppSecret(), draft.Spec.Database.Owner, draft.Spec.Database.PasswordSecret, s => SecretBuilder.App(cluster, s, draft.Authorities));
        var roles = Access.RoleSecretsPlan.Plan(draft, app);
        draft.SecretsHash = superuser is null || app is null ? null : PodParts.Hash(superuser + '\0' + app + roles);
        HandOver(draft);
        Access.OwnPasswords.DeleteLeftovers(draft);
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
    private static string? Keep(PlanDraft draft, string name, string role, PasswordSecretSpec? source, Func<string, V1Secret> build)
    {
        var existing = draft.Secret(name);
        var known = draft.Snapshot.LostPasswords.GetValueOrDefault(name) ?? PasswordIn(draft.Secret(ClusterSecrets.OtherName(name)));
        if (source is not null)
        {
            if (Access.OwnPasswords.Of(draft, role, source, PasswordIn(existing) ?? known) is { } own)
            {
                draft.Apply(build(own));
            }

            // The kubelet is told of a new password by the next plan, when its own cache has the Secret too.
            return PasswordIn(existing);
        }

        if (PasswordIn(existing) is { } text)
        {
            draft.Apply(build(text));
            return text;
        }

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
