namespace Redoubt.Control.History;

/// <summary>Constants of a history command's pod. The operator writes the pod's template, and the plugin creates the pod.</summary>
public static class HistoryPod
{
    /// <summary>The plugin's <see cref="HistoryRequest.Command"/>.</summary>
    public const string Command = "kubectl redoubt";

    /// <summary>The key of the pod, as JSON without a name, in the cluster's ConfigMap <c>NAME-postgres</c>.</summary>
    public const string TemplateKey = "history-pod.json";

    /// <summary><c>images/history.sh</c>. Images of releases without these commands lack it.</summary>
    public const string Script = "/redoubt/history.sh";

    /// <summary>The argument by which the script's two processes find each other.</summary>
    public const string Folder = "/tmp";

    /// <summary>The pod's volume with the superuser's Secret.</summary>
    public const string LiveVolume = "history-live";

    /// <summary>The exit status of the container in an image without <see cref="Script"/>.</summary>
    public const int ImageTooOld = 5;
}
