using System.Text;
using System.Text.Json;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Controllers.Tests;

public sealed class JsonListReaderTests
{
    private const string Page = """{"kind": "List", "items": [{"a": [1, {"b": "]"}]}, 12], "metadata": {"continue": "x"}}""";

    [Theory]
    [InlineData("items", """{"items": [1, {"items": [2]}], "kind": "x"}""", """1|{"items": [2]}|kind="x" """)]
    [InlineData("items", """{"items": null}""", "items=null")]
    [InlineData("Services", """{"Node": {}, "Services": {"a": {"ID": 1}, "b": 2}}""", """Node={}|{"ID": 1}|2""")]
    [InlineData("Services", "null\n", "")]
    [InlineData(null, "[[1], 2]\n", "[1]|2")]
    public async Task Items_and_other_members_are_reported_in_order(string? property, string json, string expected) =>
        Assert.Equal(expected.Trim(), await ReadAsync(property, json));

    [Fact]
    public async Task The_buffer_may_end_at_any_position()
    {
        string expected = await ReadAsync("items", Page);
        for (int position = 0; position <= Page.Length; position++)
        {
            Assert.Equal(expected, await ReadAsync("items", Page.Insert(1, new string(' ', (64 * 1024) - position))));
        }
    }

    [Fact]
    public async Task A_truncated_list_is_never_taken_for_a_shorter_one()
    {
        for (int length = 0; length < Page.Length; length++)
        {
            await Assert.ThrowsAnyAsync<JsonException>(() => ReadAsync("items", Page[..length]));
        }
    }

    [Theory]
    [InlineData("items", "[]")]
    [InlineData("items", "1")]
    [InlineData(null, "{}")]
    public Task A_response_of_another_shape_is_refused(string? property, string json) =>
        Assert.ThrowsAnyAsync<JsonException>(() => ReadAsync(property, json));

    [Fact]
    public async Task An_item_may_be_larger_than_the_buffer_but_not_endless()
    {
        string large = $"\"{new string('x', 300_000)}\"";
        Assert.Equal($"1|{large}|2", await ReadAsync(property: null, $"[1, {large}, 2]"));

        JsonException refusal =
            await Assert.ThrowsAsync<JsonException>(() => ReadAsync(property: null, "[\"" + new string('x', 33 * 1024 * 1024)));
        Assert.Contains("larger than", refusal.Message, StringComparison.Ordinal);
    }

    private static async Task<string> ReadAsync(string? property, string json)
    {
        List<string> parts = [];
        var reader = new JsonListReader(property, item => parts.Add(item.GetRawText()))
        {
            Other = (name, value) => parts.Add($"{name}={value.GetRawText()}"),
        };
        using var body = new MemoryStream(Encoding.UTF8.GetBytes(json));
        await reader.ReadAsync(body, TestContext.Current.CancellationToken);
        return string.Join('|', parts);
    }
}
