using System.Globalization;
using k8s.Models;

namespace K8sConsul.Controllers.Tests.Support;

/// <summary>Services, as the kind that stands for all.</summary>
internal static class TestServices
{
    public const string Namespace = "default";

    /// <param name="uid">Null: as the name. Another one: another object that has the name.</param>
    public static V1Service Create(string name, long version = 1, string? uid = null) => new()
    {
        Metadata = new V1ObjectMeta
        {
            Name = name,
            NamespaceProperty = Namespace,
            Uid = uid ?? name,
            ResourceVersion = version.ToString(CultureInfo.InvariantCulture),
        },
    };

    /// <summary>Such as "a@3": the object's name and version.</summary>
    public static string Describe(V1Service? service) => service is null ? "-" : $"{service.Metadata.Name}@{service.Metadata.ResourceVersion}";
}
