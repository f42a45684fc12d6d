namespace K8sConsul.Mesh.Tests;

public sealed class RequestTargetTests
{
    [Theory]
    [InlineData("/admin", "/a/../admin", "/a/%2e%2E/admin", "/%61dmin", @"/a\..\admin", "/../../admin", "/./admin")]
    [InlineData("/a/", "/a/.", "/a/b/..", "/a//..")]
    [InlineData("/%C3%A4?%C3%B6", "/ä?ö", "/a/../%C3%A4?ö")]
    [InlineData("", "", "*", "admin", "http://a/b", "/a#b", "/a b", "ä", "/%ä", "/%", "/%6", "/%%36%31", "/a%00")]
    public void Spellings_are_unified_or_rejected(string expected, params string[] targets) => Assert.All(targets, raw =>
        Assert.Equal(new(expected.Length == 0 ? TargetAction.Reject : TargetAction.Forward, expected), RequestTarget.Normalize(raw, null)));

    [Fact]
    public void Other_spellings_stay() => Assert.All(
        ["//admin", "/a%2Fb", "/a%2fb", "/%2561dmin", "/admin;x", "/.../.a", "/a?/../%61%"],
        raw => Assert.Equal(raw, RequestTarget.Normalize(raw, options: null).Value));

    [Theory]
    [InlineData("REJECT_REQUEST", "/a%5cb", TargetAction.Reject, "")]
    [InlineData("REJECT_REQUEST", "/%61?%2F", TargetAction.Forward, "/a?%2F")]
    [InlineData("UNESCAPE_AND_FORWARD", "/a%2f..%5Cb", TargetAction.Forward, "/b")]
    [InlineData("UNESCAPE_AND_REDIRECT", "/a%2Fb?c", TargetAction.Redirect, "/a/b?c")]
    [InlineData("UNESCAPE_AND_REDIRECT", "/%2Fother.example", TargetAction.Reject, "")]
    public void Escaped_slashes_follow_the_option(string option, string raw, TargetAction action, string value) =>
        Assert.Equal(new(action, value), RequestTarget.Normalize(raw, new() { PathWithEscapedSlashesAction = option }));

    /// <summary>An application that normalizes again, here with <see cref="Uri"/>, must arrive at the path that was authorized.</summary>
    [Fact]
    [Searched]
    public void A_normalized_path_is_final()
    {
        var random = new Random(FreshSeed.Or(4));
        string[] pieces = ["/", "/", "\\", ".", "..", "%2E", "%2F", "%5C", "%25", "%", "%32", "%45", "2E", "x", "%61", ";", "?"];
        for (int i = 0; i < 20_000; i++)
        {
            var options = new RequestNormalization
            {
                MergeSlashes = random.Pick(true, false),
                PathWithEscapedSlashesAction = random.Pick("", "REJECT_REQUEST", "UNESCAPE_AND_FORWARD"),
            };
            var target = RequestTarget.Normalize("/" + string.Concat(random.GetItems(pieces, random.Next(9))), options);
            if (target.Action == TargetAction.Forward)
            {
                Assert.Equal(target, RequestTarget.Normalize(target.Value, options));
                Assert.Equal(target.Path.ToString(), new Uri("http://host" + target.Value).AbsolutePath);
                Assert.False(options.MergeSlashes && target.Path.Contains("//", StringComparison.Ordinal));
            }
        }
    }
}
