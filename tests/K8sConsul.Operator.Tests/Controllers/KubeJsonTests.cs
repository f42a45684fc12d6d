using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Controllers.Tests;

/// <summary>Release 2.3 used the client package's serializer. Hashes of its text decide whether an upgrade restarts pods.</summary>
public sealed class KubeJsonTests
{
    private static readonly JsonSerializerOptions _released = ReleasedOptions();

    private static readonly Dictionary<string, Type> _kinds = typeof(EntityJson).GetCustomAttributesData()
        .Where(attribute => attribute.AttributeType == typeof(JsonSerializableAttribute))
        .Select(attribute => (Type)attribute.ConstructorArguments[0].Value!)
        .Where(type => type != typeof(V1Status))
        .ToDictionary(type => type.ToString());

    private static readonly string[] _oddValues =
        ["null", "7", "1.5", "\"7\"", "true", "[]", "{}", "\"2026-01-02T03:04:05.123456789+02:00\""];

    public static TheoryData<string> Kinds => [.. _kinds.Keys];

    public static TheoryData<string> Programs => ["K8sConsul.Controllers.dll", "consul-operator.dll", "consul-registrator.dll"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void An_object_is_written_and_read_as_by_the_package(string kind)
    {
        for (int seed = 0; seed < 6; seed++)
        {
            object model = new RandomModel(new Random(seed), nullShare: seed < 3 ? 0 : 0.3).Of(_kinds[kind])!;
            string expected = KubernetesJson.Serialize(model, _released);

            Assert.Equal(expected, KubeJson.Serialize(model));
            AssertSameReading(_kinds[kind], expected);
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [Searched]
    public void A_missing_or_odd_value_has_the_same_effect_as_in_the_package(string kind)
    {
        var random = new Random(FreshSeed.Or(1));
        string whole = KubeJson.Serialize(new RandomModel(random, nullShare: 0).Of(_kinds[kind])!);
        for (int round = 0; round < 20; round++)
        {
            JsonNode root = JsonNode.Parse(whole)!;
            (JsonObject Parent, string Name)[] members = [.. MembersOf(root)];
            (JsonObject parent, string name) = members[random.Next(members.Length)];
            parent.Remove(name);
            AssertSameReading(_kinds[kind], root.ToJsonString());

            parent[name] = JsonNode.Parse(_oddValues[random.Next(_oddValues.Length)]);
            AssertSameReading(_kinds[kind], root.ToJsonString());
        }
    }

    [Theory]
    [InlineData("""{"kind": "Status", "code": 409, "reason": "Conflict", "message": "changed"}""")]
    [InlineData("""{"kind": "Pod", "status": {}}""")]
    public void A_status_is_read_as_by_the_package(string json)
    {
        V1Status expected = KubernetesJson.Deserialize<V1Status>(json);
        V1Status read = KubeJson.Deserialize<V1Status>(JsonElement.Parse(json));

        Assert.Equal(
            (expected.Code, expected.Reason, expected.Message, expected.HasObject), (read.Code, read.Reason, read.Message, read.HasObject));
    }

    [Fact]
    public void A_type_that_is_not_listed_fails_without_native_compilation_too()
    {
        Assert.Throws<NotSupportedException>(() => KubeJson.Serialize(new V1CronJob()));
        Assert.Throws<NotSupportedException>(() => KubeJson.Deserialize<V1CronJob>("{}"));
    }

    [Theory]
    [MemberData(nameof(Programs))]
    public void Each_model_that_a_program_names_is_listed(string file)
    {
        using var image = new PEReader(File.OpenRead(Path.Combine(AppContext.BaseDirectory, file)));
        MetadataReader metadata = image.GetMetadataReader();
        Type[] models =
        [
            .. metadata.TypeReferences.Select(handle => typeof(V1Pod).Assembly.GetType(NameOf(metadata, handle))).OfType<Type>()
                .Where(type => !type.IsGenericType && SourceGenerationContext.Default.GetTypeInfo(type) is not null),
        ];

        Assert.Contains(typeof(V1Pod), models);
        Assert.DoesNotContain(models, type => EntityJson.Default.GetTypeInfo(type) is null);
    }

    /// <summary>Each of these adds megabytes to the native program, even if it is used only once.</summary>
    [Theory]
    [MemberData(nameof(Programs))]
    public void No_program_uses_the_serializer_of_a_package_or_an_asynchronous_one(string file)
    {
        using var image = new PEReader(File.OpenRead(Path.Combine(AppContext.BaseDirectory, file)));
        MetadataReader metadata = image.GetMetadataReader();
        string[] used =
        [
            .. from member in metadata.MemberReferences.Select(metadata.GetMemberReference)
               where member.Parent.Kind == HandleKind.TypeReference
               select $"{NameOf(metadata, (TypeReferenceHandle)member.Parent)}.{metadata.GetString(member.Name)}",
        ];
        string[] banned =
        [
            "k8s.KubernetesJson.", "k8s.SourceGenerationContext.", "k8s.Kubernetes..ctor", "Docker.DotNet.DockerClientBuilder.Build",
            "System.Text.Json.JsonSerializer.DeserializeAsync", "System.Text.Json.JsonSerializer.SerializeAsync", "System.Net.Http.Json.",
            "Microsoft.AspNetCore.Http.HttpRequestJsonExtensions.", "Microsoft.AspNetCore.Http.HttpResponseJsonExtensions.",
            "Microsoft.AspNetCore.Builder.EndpointRouteBuilderExtensions.", "Prometheus.MetricServerMiddlewareExtensions.MapMetrics",
        ];

        Assert.Contains("System.Text.Json.JsonSerializer.Deserialize", used);
        Assert.DoesNotContain(used, name => banned.Any(start => name.StartsWith(start, StringComparison.Ordinal)));
    }

    /// <summary>The package's options and its own metadata, which is followed by that of the custom resources.</summary>
    private static JsonSerializerOptions ReleasedOptions()
    {
        JsonSerializerOptions? copy = null;
        KubernetesJson.AddJsonOptions(options => copy = new JsonSerializerOptions(options));
        copy!.TypeInfoResolver = JsonTypeInfoResolver.Combine(copy.TypeInfoResolver, EntityJson.Default);
        return copy;
    }

    private static void AssertSameReading(Type type, string json)
    {
        MethodInfo read = typeof(KubeJson).GetMethod(nameof(KubeJson.Deserialize), [typeof(string)])!.MakeGenericMethod(type);

        Assert.Equal(
            OutcomeOf(() => JsonSerializer.Deserialize(json, _released.GetTypeInfo(type))),
            OutcomeOf(() => read.Invoke(null, BindingFlags.DoNotWrapExceptions, binder: null, [json], culture: null)));
    }

    private static string OutcomeOf(Func<object?> read)
    {
        try
        {
            return KubernetesJson.Serialize(read()!, _released);
        }
        catch (Exception refused)
        {
            return $"{refused.GetType()}: {refused.Message}";
        }
    }

    private static IEnumerable<(JsonObject Parent, string Name)> MembersOf(JsonNode? node) => node switch
    {
        JsonObject parent => parent.SelectMany(member => MembersOf(member.Value).Append((parent, member.Key))),
        JsonArray items => items.SelectMany(MembersOf),
        _ => [],
    };

    private static string NameOf(MetadataReader metadata, TypeReferenceHandle handle)
    {
        TypeReference type = metadata.GetTypeReference(handle);
        return $"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}";
    }
}
