using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Configuration.Schema;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Hcl;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Configuration;

/// <summary>Service and check definitions: read as the API reads them, with the defaults that only files have.</summary>
internal sealed partial class RuntimeConfigBuilder
{
    private const int CheckOutputBytes = 4096;

    private CheckDefinition Check(Settings check)
    {
        string id = check.Text("id") ?? string.Empty;
        Settings readable = check;
        foreach (CheckField field in CheckField.All.Where(static field => field.IsDuration))
        {
            if (!_values.IsDuration($"check[{id}].{field.Key}", check.Text(field.Key), out _))
            {
                readable = Settings.Merge(readable, new Settings().Set(field.Key, "0s"));
            }
        }

        CheckDefinition definition = Decode("a check", () => CheckDefinitionBody.Decode(SettingsJson.Of(readable)));
        CheckDefinitionRecord run = definition.Run;
        return definition with
        {
            Record = definition.Record with
            {
                Definition = run with
                {
                    OutputMaxSize = check.Has("output_max_size") ? run.OutputMaxSize : CheckOutputBytes,
                    FailuresBeforeWarning = check.Has("failures_before_warning") ? run.FailuresBeforeWarning : run.FailuresBeforeCritical,
                },
            },
        };
    }

    /// <summary>The API's decoders have limits that the schema of the files lacks, such as the length of a list.</summary>
    private static T Decode<T>(string subject, Func<T> decode)
    {
        try
        {
            return decode();
        }
        catch (GoJsonException failure)
        {
            throw new ConfigRefusedException($"{subject}: {failure.Message}");
        }
    }

    private ServiceDefinition Service(Settings service)
    {
        var checks = new List<CheckDefinition>(service.Sections("checks").Select(Check));
        if (service.Has("check"))
        {
            checks.Add(Check(service.Section("check")));
        }

        string name = service.Text("name") ?? string.Empty;

        // Any other word is a service without a kind.
        string kind = service.Text("kind")
            is "connect-proxy" or "mesh-gateway" or "terminating-gateway" or "ingress-gateway" or "api-gateway"
            ? service.Text("kind")!
            : string.Empty;
        if (ServiceRules.Meta(service.TextMap("meta"), kind) is { } metaMistake)
        {
            Mistakes.Add($"invalid meta for service {name}: {metaMistake}");
        }

        Settings given = service.Section("weights");
        var weights = new ServiceWeights(Clamped(given.Integer("passing") ?? 1), Clamped(given.Integer("warning") ?? 1));
        if (ServiceRules.Weights(weights) is { } weightMistake)
        {
            Mistakes.Add($"Invalid weight definition for service {name}: {weightMistake}");
        }

        string socketPath = service.Text("socket_path") ?? string.Empty;
        if (service.Has("socket_path") && (service.Has("port") || service.Has("ports") || service.Has("address")))
        {
            Mistakes.Add($"service {name} cannot have both socket path {socketPath} and address/port");
        }

        ServiceDefinition? sidecar = Sidecar(service.Section("connect"), name);
        JudgeGatewayModes(service.Section("proxy"));
        ServiceDefinition definition = Decode(
            $"service {name}",
            () => ServiceDefinitionBody.Decode(SettingsJson.Of(service, without: ["check", "checks", "connect"]), strict: false));
        if (ServiceRules.Ports(definition.Record) is { } portsMistake)
        {
            Mistakes.Add($"service {name}: {portsMistake}");
        }

        bool isNative = service.Section("connect").Flag("native") ?? false;
        return definition with
        {
            Record = definition.Record with { Kind = kind, Weights = weights, ConnectNative = isNative },
            Sidecar = sidecar,
            Checks = [.. checks],
            HasConnect = service.Has("connect"),
        };
    }

    private ServiceDefinition? Sidecar(Settings connect, string parent)
    {
        if (connect.Raw("sidecar_service") is not Settings sidecar)
        {
            return null;
        }

        ServiceDefinition definition = Service(sidecar);
        if (definition.Record.Id.Length > 0)
        {
            Mistakes.Add("sidecar_service can't specify an ID");
        }

        // Below a sidecar the schema keeps another one as a bare tree.
        if (sidecar.Section("connect").Raw("sidecar_service") is ConfigObject)
        {
            Mistakes.Add("sidecar_service can't have a nested sidecar_service");
        }

        // No error, because releases without a mesh started with such a file.
        if (UnbuiltFeatures.MissedInService(sidecar, "connect.sidecar_service.").FirstOrDefault() is { } missing)
        {
            _warnings.AddLoss($"service {GoText.Quote(parent)} is registered without its sidecar: {missing}");
            return null;
        }

        return definition;
    }

    private void JudgeGatewayModes(Settings proxy)
    {
        foreach (Settings owner in proxy.Sections("upstreams").Append(proxy))
        {
            string mode = owner.Section("mesh_gateway").Text("mode") ?? string.Empty;
            if (mode is not ("" or "none" or "local" or "remote"))
            {
                Mistakes.Add($"Invalid Mesh Gateway Mode: {GoText.Quote(mode)}");
            }
        }
    }
}
