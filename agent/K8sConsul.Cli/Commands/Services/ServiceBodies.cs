using System.Text.Json;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.State.Records;
using ServiceWeights = K8sConsul.Contracts.Model.ServiceWeights;

namespace K8sConsul.Cli.Commands.Services;

/// <summary>From a service as configured to the body that registers it. What says nothing is left out.</summary>
internal static class ServiceBodies
{
    /// <summary>What the reader of files takes for the output of a check that says nothing.</summary>
    private const int FileOutputBytes = 4096;

    public static ServiceRegistration Of(ServiceDefinition definition)
    {
        ServiceRecord service = definition.Record;
        return new ServiceRegistration
        {
            Kind = Said(service.Kind),
            ID = Said(service.Id),
            Name = Said(service.Service),
            Tags = Said(service.Tags),
            Port = service.Port,
            Address = Said(service.Address),
            SocketPath = Said(service.SocketPath),
            Ports = service.Ports.Count == 0
                ? null
                : [.. service.Ports.Select(static port => new ServicePort { Name = port.Name, Port = port.Port, Default = port.Default })],
            Locality = service.Locality is { } locality ? new Locality { Region = locality.Region, Zone = locality.Zone } : null,
            TaggedAddresses = service.TaggedAddresses.Count == 0 ? null : service.TaggedAddresses.ToDictionary(
                static tagged => tagged.Name, static tagged => new ServiceAddress { Address = tagged.Address, Port = tagged.Port }, StringComparer.Ordinal),
            Meta = service.Meta is { Count: > 0 } meta ? meta.ToDictionary<string, string>(StringComparer.Ordinal) : null,
            Weights = new ServiceWeights { Passing = service.Weights.Passing, Warning = service.Weights.Warning },
            EnableTagOverride = service.EnableTagOverride,
            Token = Said(definition.Token),
            Checks = definition.Checks.Length > 0 ? definition.Checks.Select(CheckOf).ToList() : null,
            Connect = definition.HasConnect
                ? new ServiceConnect { Native = service.ConnectNative, SidecarService = definition.Sidecar is { } proxy ? Of(proxy) : null }
                : null,
            Proxy = service.Proxy is null ? null : ProxyOf(service.Proxy),
        };
    }

    private static string? Said(string text)
    {
        return text.Length == 0 ? null : text;
    }

    private static List<string>? Said(IReadOnlyList<string> texts)
    {
        return texts.Count == 0 ? null : [.. texts];
    }

    private static CheckRegistration CheckOf(CheckDefinition check)
    {
        // Of a check that says nothing the agent knows how much output to keep.
        CheckDefinitionRecord run = check.Run.OutputMaxSize == FileOutputBytes ? check.Run with { OutputMaxSize = 0 } : check.Run;
        using var json = new PooledBuffer();
        CheckDefinitionBody.Encode(new GoJsonWriter(json, pretty: false), check with { Record = check.Record with { Definition = run } });
        return JsonSerializer.Deserialize(json.Span, ConsulJsonContext.Default.CheckRegistration)!;
    }

    /// <summary>The body shows a proxy as the agent does.</summary>
    private static ServiceProxy ProxyOf(ProxyRecord proxy)
    {
        using var json = new PooledBuffer();
        ApiFields.Write(new GoJsonWriter(json, pretty: false), proxy, JsonForm.Agent);
        return JsonSerializer.Deserialize(json.Span, ConsulJsonContext.Default.ServiceProxy)!;
    }
}
