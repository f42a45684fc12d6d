using System.CommandLine;
using K8sConsul.Entities;
using K8sConsul.Operator;
using K8sConsul.Operator.Snapshots;

EntityJson.Register();
var listen = new Option<string>("--listen")
{
    Description = "Where /metrics, /livez and /readyz are served. The host * means all IPv4 and IPv6 addresses.",
    DefaultValueFactory = _ => "http://*:8080",
};
var image = new Option<string>("--image")
{
    Description = "What clusters run whose spec names no image: the operator's own.",
    DefaultValueFactory = _ => Environment.GetEnvironmentVariable("OPERATOR_IMAGE") ?? "k8s-consul",
};
var inNamespace = new Option<string?>("--namespace") { Description = "Look after the clusters of this namespace alone." };
var kubeconfig = new Option<string?>("--kubeconfig") { Description = "Outside of a cluster: how it is reached. Default: as kubectl does." };
var watchNamespaces = new Option<string[]>("--watch-namespaces")
{
    Description = "The only namespaces in which the operator and its registrators work, separated by commas. Needs no ClusterRole.",
    CustomParser = result =>
    {
        string[] names = [.. result.Tokens.SelectMany(token => token.Value.Split(',', StringSplitOptions.TrimEntries))];
        if (names.Any(string.IsNullOrEmpty) || result.GetValue(inNamespace) is not null)
        {
            result.AddError("--watch-namespaces takes no empty name, and cannot be combined with --namespace.");
        }

        return [.. names.Distinct(StringComparer.Ordinal)];
    },
};
var command = new RootCommand("Turns each ConsulCluster into a running cluster, and keeps it running.")
{
    listen, image, inNamespace, watchNamespaces, kubeconfig, SnapshotCommand.Create(),
};
command.SetAction((arguments, stop) => OperatorRun.RunAsync(
    new OperatorOptions(
        arguments.GetValue(listen)!,
        arguments.GetValue(image)!,
        arguments.GetValue(inNamespace),
        arguments.GetValue(kubeconfig),
        arguments.GetValue(watchNamespaces) is { Length: > 0 } watched ? watched : null),
    stop));
return await command.Parse(args).InvokeAsync();
