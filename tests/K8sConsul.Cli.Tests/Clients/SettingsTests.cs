using System.Text;
using K8sConsul.Contracts.Model;
using K8sConsul.Extensions.Configuration;
using Microsoft.Extensions.Configuration;

namespace K8sConsul.Clients.Tests;

public sealed class SettingsTests
{
    [Fact]
    public void Folders_become_sections()
    {
        KvPair[] keys = [Pair("app/", ""), Pair("app/db/", ""), Pair("app/db/host", "a:b/c"), new() { Key = "app/empty" }];
        Assert.Equal(new Dictionary<string, string?> { ["db:host"] = "a:b/c", ["empty"] = "" }, Settings.FromFolder("app/", keys));
    }

    [Theory]
    [InlineData("app/Port", "app/port")]
    [InlineData("app/a/b", "app/a:b")]
    public void Two_keys_for_one_setting_are_refused(string one, string other) =>
        Assert.Contains(
            other, Assert.Throws<FormatException>(() => Settings.FromFolder("app/", [Pair(one, "1"), Pair(other, "2")])).Message);

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void JSON_is_read_as_editors_save_it(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        byte[] value = [.. encoding.GetPreamble(), .. encoding.GetBytes("{\r\n// a comment\r\n\"a\": {\"b\": [\"ä\", 2],}}")];
        Assert.Equal(new Dictionary<string, string?> { ["a:b:0"] = "ä", ["a:b:1"] = "2" }, Settings.FromJson(new KvPair { Value = value }));
    }

    [Theory]
    [InlineData("")]
    [InlineData("[1]")]
    [InlineData("{\"password\": secret}")]
    [InlineData("{\"a\": \"secret\", \"A\": 2}")]
    public void Invalid_JSON_is_refused_without_showing_a_value(string text) =>
        Assert.DoesNotContain("secret", Assert.Throws<FormatException>(() => Settings.FromJson(Pair("k", text))).Message);

    [Fact]
    public void A_binary_value_is_refused() =>
        Assert.Throws<FormatException>(() => Settings.FromFolder("app/", [new KvPair { Key = "app/a", Value = [0x41, 0xC0, 0x80] }]));

    [Theory]
    [InlineData("")]
    [InlineData("/")]
    [InlineData("/app")]
    [InlineData("app//a")]
    [InlineData("app/../other")]
    public void A_prefix_that_would_name_other_keys_is_refused(string prefix) =>
        Assert.Throws<ArgumentException>(() => new ConfigurationBuilder().AddConsul(prefix));

    private static KvPair Pair(string key, string value) => new() { Key = key, Value = Encoding.UTF8.GetBytes(value) };
}
