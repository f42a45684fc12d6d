using System.Text.Json.Nodes;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;

namespace K8sConsul.Crds;

/// <summary>Generates the CRDs of the kinds that objects of the Gateway API refer to, and that are no config entries.</summary>
/// <remarks>Each spec preserves unknown fields, for the operator to refuse.</remarks>
public static class ExtensionDefinitionWriter
{
    private static readonly PrinterColumnAttribute _age = new("Age", "date", ".metadata.creationTimestamp", "");

    /// <summary>The name of each file below crds/, and its text.</summary>
    public static IEnumerable<(string Name, string Yaml)> Files() =>
        [MeshService(), AuthFilter(), Policy(), ProtectionFilter(), Parameters()];

    private static (string Name, string Yaml) MeshService()
    {
        var fields = new JsonObject
        {
            ["name"] = Field(typeof(string), "The name of the service in the catalog."),
            ["peer"] = Field(typeof(string), "The peer that exports the service."),
            ["plainText"] = Field(typeof(bool), "Calls the instances directly, without mutual TLS and intentions."),
        };
        const string Description = "A service of the catalog, as the backend of a route.";
        return Write(ExtensionKinds.MeshService, Description, fields, new PrinterColumnAttribute("Service", "string", ".spec.name", ""));
    }

    private static (string Name, string Yaml) AuthFilter()
    {
        var fields = new JsonObject { ["jwt"] = Field(typeof(JwtFilter), "A request needs a token of one of these JWTProviders.") };
        return Write(ExtensionKinds.AuthFilter, "A filter that makes a route's rule require a JWT.", fields);
    }

    private static (string Name, string Yaml) Policy()
    {
        JsonObject target = MeshDefinitionWriter.Open(new JsonObject
        {
            ["group"] = Field(typeof(string), "It is not compared, because only a Gateway can be the target."),
            ["kind"] = Field(typeof(string), "Gateway."),
            ["name"] = Field(typeof(string), "The name of the Gateway."),
            ["namespace"] = Field(typeof(string), "If it is set, it must be that of the policy."),
            ["sectionName"] = Field(typeof(string), "The name of one listener. Without it, the policy applies to all."),
        });
        var fields = new JsonObject
        {
            ["targetRef"] = target,
            ["default"] = Guards("A rule gets each of these unless it has its own, or is exempt from it."),
            ["override"] = Guards("Every request must pass these, in addition to the guards of its rule."),
        };
        return Write(ExtensionKinds.Policy, "The guards that the listeners of a Gateway apply to their requests.", fields);
    }

    /// <summary>On Kubernetes, external authorization names its service as a route names a backend.</summary>
    private static JsonObject Guards(string description)
    {
        JsonObject guards = Field(typeof(ListenerPolicy), description);
        JsonObject auth = guards["properties"]!["externalAuth"]!["properties"]!.AsObject();
        auth.Remove("service");
        auth["backendRef"] = MeshDefinitionWriter.Open(new JsonObject
        {
            ["group"] = Field(typeof(string), "Empty for a Service."),
            ["kind"] = Field(typeof(string), "Service, which is the default, or MeshService."),
            ["name"] = Field(typeof(string), "The name of the service that decides."),
            ["namespace"] = Field(typeof(string), "Another namespace must have a ReferenceGrant for Gateways."),
            ["port"] = Field(typeof(int), "The port of a Service."),
        });
        return guards;
    }

    private static (string Name, string Yaml) ProtectionFilter()
    {
        var fields = new JsonObject
        {
            ["allowedAddresses"] = Field(typeof(IReadOnlyList<string>), "The addresses and CIDR ranges of the clients that are served."),
            ["limits"] = Field(typeof(GatewayLimits), "Limits on the size and the rate of requests. Each pod counts for itself."),
            ["exemptFrom"] = Field(
                typeof(IReadOnlyList<string>), "The guards that the rule lacks on purpose: jwt, addresses, limits or external-auth."),
            ["exactGuards"] = Field(typeof(bool), "No guard of another rule applies to the requests of this one."),
        };
        return Write(ExtensionKinds.ProtectionFilter, "A filter that limits the clients and the requests of a route's rule.", fields);
    }

    private static (string Name, string Yaml) Parameters()
    {
        JsonObject spec = new SchemaWriter(new Comments(typeof(GatewayParameters).Assembly)).Object(typeof(GatewayParameters));
        const string Description = "The pods, the Service and the trusted proxies of the Gateways that name it in a parametersRef.";
        return Write(ExtensionKinds.Parameters, Description, spec["properties"]!.DeepClone().AsObject());
    }

    private static (string Name, string Yaml) Write(
        KubeResource<MeshResource> kind, string description, JsonObject fields, params PrinterColumnAttribute[] columns)
    {
        var root = new JsonObject
        {
            ["type"] = "object",
            ["description"] = description,
            ["properties"] = new JsonObject
            {
                ["apiVersion"] = new JsonObject { ["type"] = "string" },
                ["kind"] = new JsonObject { ["type"] = "string" },
                ["metadata"] = new JsonObject { ["type"] = "object" },
                ["spec"] = MeshDefinitionWriter.Open(fields),
            },
        };
        var names = new CustomResourceAttribute(kind.Plural, kind.Kind.ToLowerInvariant());
        string yaml = DefinitionWriter.Definition(kind.Group, kind.Kind, names, [.. columns, _age], root);
        string folder = kind.Group == MeshResource.Group ? "mesh/" : "";
        return ($"{folder}{kind.Plural}.yaml", "# Generated: dotnet run --project operator/K8sConsul.Crds\n" + yaml);
    }

    private static JsonObject Field(Type type, string description)
    {
        JsonObject schema = MeshDefinitionWriter.Schema(type);
        schema["description"] = description;
        return schema;
    }
}
