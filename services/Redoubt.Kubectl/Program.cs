using Redoubt.Kubectl.Shell;

// kubectl redoubt. Resources are read and written with KubernetesClient; what kubectl prints or streams (get, describe, logs,
// port-forward) is left to kubectl.
return await new Plugin().RunAsync(args);
