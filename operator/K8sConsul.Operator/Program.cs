using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using System.Text.Json;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Operator;
using K8sConsul.Operator.GatewayApi.Core;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Snapshots;

// Both programs use the same Kubernetes libraries, which take minutes to compile. So the image has one file under two names.
if (Path.GetFileName(Environment.GetCommandLineArgs()[0]).Contains("registrator", StringComparison.Ordinal))
{
    return await K8sConsul.Registrator.EntryPoint.Main(args);
}

TimeProvider time = TimeProvider.System;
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
var webhookService = new Option<string?>("--webhook-service")
{
    Description = $"Serve the webhook of the service mesh at port {WebhookEndpoint.Port}, behind port 443 of this Service.",
    DefaultValueFactory = _ => Environment.GetEnvironmentVariable("OPERATOR_WEBHOOK_SERVICE"),
};
var webhookAddress = new Option<IPEndPoint?>("--webhook-address")
{
    Description = "Outside of a cluster: serve the webhook at this IP:PORT, which the API server calls directly.",
    CustomParser = result =>
    {
        if (!IPEndPoint.TryParse(result.Tokens[0].Value, out IPEndPoint? address) || address.Port == 0
            || result.GetValue(webhookService) is not null)
        {
            result.AddError("--webhook-address takes IP:PORT, and cannot be combined with --webhook-service.");
        }

        return address;
    },
};
var gatewayApi = new Option<GatewayApiSettings?>("--gateway-api")
{
    Description = $"Run the Gateways of the Gateway API with these settings in JSON. Default: ${GatewayApiSettings.Variable}.",
    DefaultValueFactory = result => ParseGatewayApi(result, Environment.GetEnvironmentVariable(GatewayApiSettings.Variable)),
    CustomParser = result => ParseGatewayApi(result, result.Tokens[0].Value),
};
var command = new RootCommand("Turns each ConsulCluster into a running cluster, and keeps it running.")
{
    listen, image, inNamespace, watchNamespaces, kubeconfig, webhookService, webhookAddress, gatewayApi, SnapshotCommand.Create(time),
};
command.SetAction((arguments, stop) => OperatorRun.RunAsync(
    new OperatorOptions(
        arguments.GetValue(listen)!,
        arguments.GetValue(image)!,
        arguments.GetValue(inNamespace),
        arguments.GetValue(kubeconfig),
        arguments.GetValue(watchNamespaces) is { Length: > 0 } watched ? watched : null)
    {
        Webhook = arguments.GetValue(webhookService) is { Length: > 0 } service
            ? new WebhookEndpoint(service) { Owner = Environment.GetEnvironmentVariable("OPERATOR_WEBHOOK_OWNER") }
            : arguments.GetValue(webhookAddress) is { } address ? new WebhookEndpoint(Service: null, address)
            : null,
        GatewayApi = arguments.GetValue(gatewayApi),
    },
    time,
    stop));
return await command.Parse(args).InvokeAsync();

GatewayApiSettings? ParseGatewayApi(ArgumentResult result, string? json)
{
    if (string.IsNullOrEmpty(json))
    {
        return null;
    }

    if (result.GetValue(inNamespace) is not null || result.GetValue(watchNamespaces) is { Length: > 0 })
    {
        result.AddError("--gateway-api needs all namespaces, so it cannot be combined with --namespace or --watch-namespaces.");
        return null;
    }

    try
    {
        var settings = GatewayApiSettings.Parse(json);
        return ParameterResolver.FindError(settings.DefaultParameters()) is { } error ? throw new JsonException(error) : settings;
    }
    catch (JsonException invalid)
    {
        result.AddError("--gateway-api: " + invalid.Message);
        return null;
    }
}
