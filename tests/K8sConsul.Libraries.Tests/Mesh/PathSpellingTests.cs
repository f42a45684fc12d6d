using K8sConsul.Mesh.Reviews;
using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

public sealed class PathSpellingTests
{
    private const string Everywhere = "deny allow router limit gateway";

    /// <summary>A gateway normalizes the literal paths of its rules too.</summary>
    private const string Sidecars = "deny allow router limit";

    private const string Unchanged = "'InsecureDisablePathNormalization':true";
    private const string Merged = "'MergeSlashes':true";

    private static readonly ConfigEntry _gateway = Entry("api-gateway gw 'Listeners':[{'Name':'web','Port':80,'Protocol':'http'}]");

    [Theory]
    [InlineData("Prefix", "/my files", "", Everywhere, "as \"/my%20files\"")]
    [InlineData("Exact", "/admin ", "", Everywhere, "as \"/admin%20\"")]
    [InlineData("Regex", "/my files/.*", "", Everywhere, "as \"/my%20files/x\"")]
    [InlineData("Prefix", "/my files", Unchanged, Everywhere, "as \"/my%20files\"")]
    [InlineData("Prefix", "/%7Euser", "", Sidecars, "as \"/~user\"")]
    [InlineData("Exact", "/%61dmin", "", Sidecars, "as \"/admin\"")]
    [InlineData("Prefix", "/./admin", "", Sidecars, "as \"/admin\"")]
    [InlineData("Prefix", "/a/../admin", "", Sidecars, "as \"/admin\"")]
    [InlineData("Regex", "/%7Euser", "", Everywhere, "as \"/~user\"")]
    [InlineData("Prefix", "/a//b", Merged, Sidecars, "as \"/a/b\"")]
    [InlineData("Exact", "/a%2Fb", "'PathWithEscapedSlashesAction':'UNESCAPE_AND_FORWARD'", Sidecars, "as \"/a/b\"")]
    [InlineData("Exact", "/a%2Fb", "'PathWithEscapedSlashesAction':'REJECT_REQUEST'", Everywhere, "the proxy rejects")]
    [InlineData("Exact", "/100%", "", Everywhere, "the proxy rejects")]
    [InlineData("Regex", @"/admin\\?x=1", "", Everywhere, "a path has no query")]
    [InlineData("Regex", "/café", "", "allow router gateway", "as \"/caf%C3%A9\"")]
    public void A_path_that_no_request_has_gets_a_warning(string kind, string path, string options, string places, string expected)
    {
        (string Place, string Text)[] warnings = Warnings(options, RulesFor(kind, path));

        Assert.Equal(places.Split(' '), warnings.Select(warning => warning.Place));
        Assert.All(warnings, warning => Assert.Contains(expected, warning.Text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Prefix", "/my%20files", "")]
    [InlineData("Prefix", "/café", "")]
    [InlineData("Exact", "/caf%c3%a9", "")]
    [InlineData("Prefix", "/.", "")]
    [InlineData("Prefix", "/.well-known/", "")]
    [InlineData("Prefix", "/a//b", "")]
    [InlineData("Exact", "/a%2Fb", "")]
    [InlineData("Prefix", "/%7Euser", Unchanged)]
    [InlineData("Prefix", "/./admin", Unchanged)]
    [InlineData("Regex", "/caf%C3%A9", "")]
    [InlineData("Regex", "/caf(é|%C3%A9)", "")]
    [InlineData("Regex", @"/admin(\\?.*)?", "")]
    [InlineData("Regex", "/files/[ a-z]+", "")]
    [InlineData("Regex", "/api/.*/edit", Merged)]
    public void A_path_that_a_request_can_have_gets_none(string kind, string path, string options) =>
        Assert.Empty(Warnings(options, RulesFor(kind, path)));

    [Theory]
    [InlineData("/a%")]
    [InlineData("/a%2")]
    public void Only_at_a_sidecar_can_a_prefix_end_within_an_escape(string path) =>
        Assert.Equal("gateway", Assert.Single(Warnings(string.Empty, RulesFor("Prefix", path))).Place);

    [Fact]
    public void The_same_entries_are_reviewed_again_when_the_mesh_entry_changes()
    {
        (string Place, ConfigEntry Entry)[] rules = RulesFor("Regex", "/%7Euser");

        Assert.Equal(rules.Length, Warnings(string.Empty, rules).Length);
        Assert.Empty(Warnings(Unchanged, rules));
    }

    private static (string Place, ConfigEntry Entry)[] RulesFor(string kind, string path)
    {
        string match = $"'Path{kind}':'{path}'";
        string rule = $"'Matches':[{{'Path':{{'Match':'{kind.ToLowerInvariant()}','Value':'{path}'}}}}],'Services':[{{'Name':'api'}}]";
        return
        [
            ("deny", Intentions("deny")),
            ("allow", Intentions("allow")),
            ("router", Entry("service-router api 'Routes':[{'Match':{'HTTP':{" + match + "}}}]")),
            ("limit", Entry("service-defaults api 'RateLimits':{'InstanceLevel':{'Routes':[{" + match + "}]}}")),
            ("gateway", Entry("http-route api 'Parents':[{'Name':'gw'}],'Rules':[{" + rule + "}]")),
        ];

        ConfigEntry Intentions(string action) => Entry(
            $"service-intentions {action} 'Sources':[{{'Name':'web','Permissions':[{{'Action':'{action}','HTTP':{{{match}}}}}]}}]");
    }

    private static (string Place, string Text)[] Warnings(string options, (string Place, ConfigEntry Entry)[] rules)
    {
        ConfigEntry mesh = Entry("mesh mesh 'HTTP':{'Incoming':{'RequestNormalization':{" + options + "}}}");
        var review = new ConfigReview(new ConfigEntrySet([mesh, _gateway, .. rules.Select(rule => rule.Entry)]));
        return [.. rules.SelectMany(rule => review.About(rule.Entry), (rule, warning) => (rule.Place, warning.Text))];
    }
}
