using System.Text.Json.Serialization;

namespace K8sConsul.Contracts.Model;

/// <summary>One response of <c>/v1/kv-changes/</c>.</summary>
/// <param name="Cursor">For the next request.</param>
/// <param name="Full">The caller must discard its copy first.</param>
/// <param name="More">The copy is consistent only after the next pages.</param>
/// <param name="Entries">New and changed keys.</param>
/// <param name="Deleted">It may name keys that the caller never saw.</param>
internal sealed record KvChanges(string Cursor, bool Full, bool More, List<KvPair> Entries, List<string> Deleted)
{
    /// <summary>The size of the response's body.</summary>
    [JsonIgnore]
    public int SizeBytes { get; set; }
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(KvChanges))]
internal sealed partial class KvChangesJsonContext : JsonSerializerContext;
