using Redoubt.CommandLine;
using Redoubt.Kubectl;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Tools;
using Redoubt.Kubectl.Verbs;

// kubectl redoubt. Resources are read and written with KubernetesClient; what kubectl prints or streams (get, describe, logs,
// port-forward) is left to kubectl.
using var signals = new Signals();
var grammar = new Grammar(AllVerbs.Create());

try
{
    return args switch
    {
        [Completion.Word, .. var words] => await new Completion(grammar, signals).RunAsync(words),
        [DetachedProcess.Word, var program, .. var arguments] => await DetachedProcess.HostAsync(program, arguments),
        _ => await grammar.RunAsync(args, signals),
    };
}
catch (OperationCanceledException) when (signals.Token.IsCancellationRequested)
{
    return signals.ExitCode;
}
catch (Exception e)
{
    await Console.Error.WriteLineAsync(EarliestPointAdvice.AddTo(e.Message.ReplaceLineEndings(" "), "kubectl redoubt", args));
    return (e as PluginException)?.ExitCode ?? PluginException.Failed;
}
