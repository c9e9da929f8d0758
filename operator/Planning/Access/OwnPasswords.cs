using System.Text;
using System.Text.Unicode;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Access;

/// <summary>
/// Reads passwords from the user's own Secrets. The operator copies each into a Secret of its own, which the pods mount. So a source that
/// disappears changes no password and keeps no pod from starting.
/// </summary>
internal static class OwnPasswords
{
    public const string Missing = "PasswordSecretMissing";

    /// <summary>The password that a role shall have. Null if there is none yet: none is generated in its place.</summary>
    /// <param name="copied">The password that the role has had so far.</param>
    public static string? Of(PlanDraft draft, string role, PasswordSecretSpec source, string? copied)
    {
        if (!draft.Snapshot.UserSecrets.TryGetValue(source.Name, out var secret))
        {
            // It has not been read yet. The answer brings the next plan.
            return copied;
        }

        byte[]? value = null;
        secret?.Data?.TryGetValue(source.Key, out value);
        string? fault = value switch
        {
            _ when secret is null => "does not exist",
            null => $"has no key {source.Key}",
            _ when value.AsSpan().TrimEnd("\r\n"u8).IsEmpty => $"has an empty {source.Key}",
            _ when !Utf8.IsValid(value) || value.Contains((byte)0) => $"has a {source.Key} that is not UTF-8 text",
            _ => null,
        };
        if (fault is null)
        {
            return Encoding.UTF8.GetString(value!);
        }

        // Without the password of the superuser or of the application, no compute pod can start.
        bool blocks = copied is null && (role == "postgres" || role == draft.Spec.Database.Owner);
        string outcome = copied is null ? $"role {role} has no password yet" : $"role {role} keeps its last password";
        draft.Problems.Add(new Problem(Missing, $"Secret {source.Name} {fault}, so {outcome}: supply it, or name another Secret", blocks)
        {
            // A tool such as External Secrets often creates the Secret a moment after the cluster.
            IsTransient = secret is null,
        });
        return copied;
    }

    /// <summary>Deletes a Secret that had the suffix, once its successor exists and no pod mounts it. Its passwords are outdated.</summary>
    public static void DeleteLeftovers(PlanDraft draft)
    {
        var mounted = draft.Snapshot.Pods.SelectMany(pod => pod.Spec?.Volumes ?? [])
            .Select(volume => volume.Secret?.SecretName).ToHashSet();
        foreach (string name in (string[])[draft.Cluster.AppSecret(), draft.Cluster.SuperuserSecret(), draft.Cluster.RolesSecret()])
        {
            // The Secret without the suffix may be the user's.
            string other = ClusterSecrets.OtherName(name);
            if (other.Length > name.Length && draft.Secret(name) is not null && draft.Secret(other) is { } left && !mounted.Contains(other)
                && !ExtraObjects.IsOne(left) && !draft.Spec.PasswordSecrets().Contains(other))
            {
                draft.Steps.Add(new PlanStep.Delete(ResourceType.Secrets, draft.Key(other), left.Metadata.Uid, null, "it is replaced"));
            }
        }
    }
}
