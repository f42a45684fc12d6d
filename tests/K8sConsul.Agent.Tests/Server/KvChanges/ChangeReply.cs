using System.Text.Json;
using K8sConsul.Api;

namespace K8sConsul.Server.Tests.KvChanges;

/// <summary>A response of <c>/v1/kv-changes/</c>, as a client reads it.</summary>
internal sealed record ChangeReply(string Cursor, ulong Index, bool Full, bool More, JsonElement[] Entries, string[] Deleted)
{
    public IEnumerable<string> Keys => Entries.Select(KeyOf);

    /// <summary>Such as <c>full more +a -b</c>.</summary>
    public string Summary => string.Join(
        ' ',
        new[] { Full ? "full" : null, More ? "more" : null }.OfType<string>()
            .Concat(Keys.Select(static key => "+" + key))
            .Concat(Deleted.Select(static key => "-" + key)));

    public static string KeyOf(JsonElement entry) => entry.GetProperty("Key").GetString()!;

    public static ChangeReply Parse(string json) => JsonSerializer.Deserialize<ChangeReply>(json)!;

    public static async Task<ChangeReply> OfAsync(Task<ApiResponse> responding)
    {
        using ApiResponse response = await responding.InTimeAsync();
        ChangeReply reply = JsonSerializer.Deserialize<ChangeReply>(response.Body.Span)!;
        Assert.Equal(reply.Index, response.Meta!.Value.Index);
        return reply;
    }
}
