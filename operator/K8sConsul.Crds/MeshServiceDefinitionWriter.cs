using System.Text.Json.Nodes;
using K8sConsul.Entities;

namespace K8sConsul.Crds;

/// <summary>Generates the CRD of consul-k8s's kind MeshService, which is a backend for routes and no config entry.</summary>
public static class MeshServiceDefinitionWriter
{
    /// <summary>The file's name below crds/, and its text.</summary>
    public static (string Name, string Yaml) Write()
    {
        var fields = new JsonObject
        {
            ["name"] = Field("string", "The name of the service in the catalog."),
            ["peer"] = Field("string", "The peer that exports the service."),
            ["plainText"] = Field("boolean", "Calls the instances directly, without mutual TLS and intentions."),
        };
        JsonObject root = Field("object", "A service of the catalog, as the backend of an HTTPRoute or a GRPCRoute.");
        root["properties"] = new JsonObject
        {
            ["apiVersion"] = new JsonObject { ["type"] = "string" },
            ["kind"] = new JsonObject { ["type"] = "string" },
            ["metadata"] = new JsonObject { ["type"] = "object" },
            ["spec"] = new JsonObject { ["type"] = "object", ["x-kubernetes-preserve-unknown-fields"] = true, ["properties"] = fields },
        };
        PrinterColumnAttribute[] columns =
            [new("Service", "string", ".spec.name", ""), new("Age", "date", ".metadata.creationTimestamp", "")];
        var names = new CustomResourceAttribute("meshservices", "meshservice");
        string yaml = DefinitionWriter.Definition(MeshResource.Group, "MeshService", names, columns, root);
        return ($"mesh/{names.Plural}.yaml", "# Generated: dotnet run --project operator/K8sConsul.Crds\n" + yaml);
    }

    private static JsonObject Field(string type, string description) => new() { ["type"] = type, ["description"] = description };
}
