using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Mesh.Serialization;
using K8sConsul.Proxy.Jwt;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Tests.Jwt;

/// <summary>What a provider makes of a request, without sockets.</summary>
public sealed class VerifierTests : IDisposable
{
    private const string FromFile = "'JSONWebKeySet':{'Local':{'Filename':'/keys'}}";

    private readonly ManualTime _time = new(DateTimeOffset.FromUnixTimeSeconds(1_900_000_000));
    private readonly CollectingLogger<VerifierTests> _log = new();
    private readonly TestIssuer _issuer = new();
    private readonly TestIssuer _other = new("two");

    private JwtVerifiers _verifiers = JwtVerifiers.None;
    private volatile string? _file;
    private int _reads;

    public void Dispose()
    {
        _issuer.Dispose();
        _other.Dispose();
    }

    [Theory]
    [InlineData("", "'sub':'a'", "")]
    [InlineData("'Issuer':'us'", "'iss':'us'", "")]
    [InlineData("'Issuer':'us'", "'iss':'Us'", "(iss)")]
    [InlineData("'Issuer':'us'", "'ISS':'us'", "(iss)")]
    [InlineData("'Audiences':['a','b']", "'aud':'b'", "")]
    [InlineData("'Audiences':['a','b']", "'aud':['c','a']", "")]
    [InlineData("'Audiences':['a','b']", "'aud':'ab'", "(aud)")]
    [InlineData("'Audiences':['a']", "'sub':'a'", "(aud)")]
    [InlineData("", "'exp':1899999970", "")]
    [InlineData("", "'exp':1899999969", "expired")]
    [InlineData("", "'exp':0", "expired")]
    [InlineData("", "'exp':true", "not a number")]
    [InlineData("'ClockSkewSeconds':5", "'exp':1899999994", "expired")]
    [InlineData("", "'nbf':1900000030", "")]
    [InlineData("", "'nbf':1900000031", "not valid yet")]
    public async Task A_token_needs_the_issuer_the_audience_and_the_time(string settings, string claims, string fault)
    {
        Configure(_issuer.InlineKeys, settings);

        TokenVerdict verdict = await JudgeAsync(Bearer(_issuer.Sign(claims)));

        Assert.Equal(fault.Length == 0 ? TokenOutcome.Accepted : TokenOutcome.Invalid, verdict.Outcome);
        Assert.Contains(fault, verdict.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_that_the_provider_has_not_signed_is_invalid()
    {
        Configure(_issuer.InlineKeys);
        using var sameKeyId = new TestIssuer();
        string valid = _issuer.Sign();
        string[] parts = valid.Split('.');
        string symmetric = TestIssuer.Encode("{'alg':'HS256','kid':'one'}") + "." + parts[1];
        byte[] mac = HMACSHA256.HashData(Encoding.UTF8.GetBytes(_issuer.KeySet), Encoding.ASCII.GetBytes(symmetric));
        string[] forged =
        [
            _other.Sign(), sameKeyId.Sign(), $"{parts[0]}.{TestIssuer.Encode("{'sub':'root'}")}.{parts[2]}", $"{parts[0]}.{parts[1]}.",
            $"{TestIssuer.Encode("{'alg':'none'}")}.{parts[1]}.", $"{symmetric}.{Base64Url.EncodeToString(mac)}", valid + ".a.b",
            $"{parts[0]}.{TestIssuer.Encode("[")}.{parts[2]}", $"{TestIssuer.Encode("1")}.{parts[1]}.{parts[2]}", "a.b.c", "..", "é",
            _issuer.Sign($"'pad':'{new string('x', 32 * 1024)}'"),
        ];

        Assert.True((await JudgeAsync(Bearer(valid))).IsAccepted);
        foreach (string token in forged)
        {
            Assert.Equal((token, TokenOutcome.Invalid), (token, (await JudgeAsync(Bearer(token))).Outcome));
        }
    }

    [Theory]
    [InlineData("'role':'admin'", "'Path':'role','Value':'admin'", true)]
    [InlineData("'role':['user','admin']", "'Path':'role','Value':'admin'", true)]
    [InlineData("'org':{'role':'admin'}", "'Path':['org','role'],'Value':'admin'", true)]
    [InlineData("'org.role':'admin'", "'Path':['org','role'],'Value':'admin'", false)]
    [InlineData("'org':'admin'", "'Path':['org','role'],'Value':'admin'", false)]
    [InlineData("'role':'user admin'", "'Path':'role','Value':'admin'", false)]
    [InlineData("'role':1", "'Path':'role','Value':'1'", true)]
    [InlineData("'role':[2,1.5]", "'Path':'role','Value':'1.5'", true)]
    [InlineData("'role':1.0", "'Path':'role','Value':'1'", false)]
    [InlineData("'verified':true", "'Path':'verified','Value':'true'", true)]
    [InlineData("'verified':false", "'Path':'verified','Value':'true'", false)]
    [InlineData("'verified':false", "'Path':'verified','Value':'false'", true)]
    [InlineData("'verified':null", "'Path':'verified','Value':'null'", false)]
    [InlineData("'a':1", "'Path':'verified','Value':'false'", false)]
    [InlineData("'scope':'read write'", "'Path':'scope','Value':'read'", true)]
    [InlineData("'scp':'read  write'", "'Path':'scp','Value':'write'", true)]
    [InlineData("'scp':['read','write']", "'Path':'scp','Value':'write'", true)]
    [InlineData("'scope':'read write'", "'Path':'scope','Value':'read write'", true)]
    [InlineData("'scope':'read write list'", "'Path':'scope','Value':'read write'", false)]
    [InlineData("'scope':'unread read:all'", "'Path':'scope','Value':'read'", false)]
    [InlineData("'org':{'scope':'read write'}", "'Path':['org','scope'],'Value':'read'", false)]
    [InlineData("'a':'1'", "'Path':'a','Value':'1'},{'Path':'b','Value':'2'", false)]
    public async Task A_required_claim_matches_as_providers_issue_it(string claims, string required, bool isAccepted)
    {
        Configure(_issuer.InlineKeys);

        TokenVerdict verdict = await JudgeAsync(Bearer(_issuer.Sign(claims)), "{'Name':'sso','VerifyClaims':[{" + required + "}]}");

        Assert.Equal(isAccepted ? TokenOutcome.Accepted : TokenOutcome.LacksClaim, verdict.Outcome);
    }

    /// <summary>A request is its target and its headers, separated by bars. @ is a valid token, and ! a forged one.</summary>
    [Theory]
    [InlineData("", "/|authorization: bearer @|A: 1", "Accepted /|A: 1")]
    [InlineData("", "/p?a=1&access_token=@&b|Authorization: Basic x", "Accepted /p?a=1&b|Authorization: Basic x")]
    [InlineData("", "/p?access_token=@|Authorization: Bearer @", "Accepted /p")]
    [InlineData("", "/?access_token=|Authorization: Basic x", "NoToken /?access_token=|Authorization: Basic x")]
    [InlineData("", "/?access%5Ftoken=!|Authorization: Bearer @", "Invalid /?access%5Ftoken=!|Authorization: Bearer @")]
    [InlineData("", "/|Authorization: Bearer @|Authorization: Bearer !", "Invalid /|Authorization: Bearer @|Authorization: Bearer !")]
    [InlineData("", "/?access_token=@|Authorization: Bearer\t!", "Invalid /?access_token=@|Authorization: Bearer\t!")]
    [InlineData(
        "",
        "/?access_token=@|Authorization: Basic x|Authorization: Bearer !",
        "Invalid /?access_token=@|Authorization: Basic x|Authorization: Bearer !")]
    [InlineData("{'Header':{'Name':'T','Forward':true}},{'QueryParam':{'Name':'t'}}", "/?t=@|T: @", "Accepted /?t=@|T: @")]
    [InlineData("{'Header':{'Name':'T'}}", "/?access_token=@|Authorization: Bearer @", "NoToken /?access_token=@|Authorization: Bearer @")]
    [InlineData("{'Cookie':{'Name':'t'}}", "/|Cookie: at=!|Cookie: a=b; t=\"@\"", "Accepted /|Cookie: at=!|Cookie: a=b; t=\"@\"")]
    [InlineData("{'Cookie':{'Name':'t'}}", "/|Cookie: t=@;t =!", "Invalid /|Cookie: t=@;t =!")]
    public async Task All_tokens_at_the_locations_must_be_valid_and_are_then_removed(string locations, string sent, string expected)
    {
        Configure(_issuer.InlineKeys, $"'Locations':[{locations}]");
        string valid = _issuer.Sign();
        string forged = _other.Sign();
        MessageHead request = Request(sent.Replace("@", valid).Replace("!", forged));

        TokenVerdict verdict = await JudgeAsync(request);

        Assert.Equal(expected, $"{verdict.Outcome} {Show(request).Replace(valid, "@").Replace(forged, "!")}");
    }

    [Fact]
    public async Task Each_token_of_a_request_needs_the_claims()
    {
        Configure(_issuer.InlineKeys);
        MessageHead request = Request($"/?access_token={_issuer.Sign("'a':'2'")}|Authorization: Bearer {_issuer.Sign("'a':'1'")}");

        TokenVerdict verdict = await JudgeAsync(request, "{'Name':'sso','VerifyClaims':{'Path':'a','Value':'1'}}");

        Assert.Equal(TokenOutcome.LacksClaim, verdict.Outcome);
    }

    [Theory]
    [InlineData(false, "eyJhIjoxfQ")]
    [InlineData(true, "eyJhIjoxfQ==")]
    public async Task The_payload_header_comes_only_from_a_verified_token(bool pads, string payload)
    {
        Configure(_issuer.InlineKeys, $"'Forwarding':{{'HeaderName':'X-User','PadForwardPayloadHeader':'{pads}'}}");
        MessageHead request = Request($"/|x-user: a|X_USER: b|X.User: c|X-Users: d|Authorization: Bearer {_issuer.Sign("'a':1")}");

        _verifiers.DropPayloadHeaders(request.Headers);
        await JudgeAsync(request);

        Assert.Equal($"/|X-Users: d|X-User: {payload}", Show(request));
    }

    [Fact]
    public async Task One_provider_suffices_and_the_closest_one_explains_a_refusal()
    {
        const string Both = "{'Name':'gone'},{'Name':'sso'}";
        Configure(_issuer.InlineKeys);

        Assert.True((await JudgeAsync(Bearer(_issuer.Sign()), Both)).IsAccepted);
        Assert.Equal(TokenOutcome.NoToken, (await JudgeAsync(Request("/"), Both)).Outcome);
        Assert.Equal(TokenOutcome.NoProvider, (await JudgeAsync(Bearer(_issuer.Sign()), "{'Name':'gone'}")).Outcome);
    }

    [Fact]
    public async Task A_new_key_counts_at_once_and_a_withdrawn_one_no_longer_although_its_token_is_cached()
    {
        _file = _issuer.KeySet;
        Configure(FromFile);
        string old = _issuer.Sign();
        Assert.True((await JudgeAsync(Bearer(old))).IsAccepted);

        _file = _other.KeySet;

        Assert.True((await JudgeAsync(Bearer(old))).IsAccepted);
        Assert.True((await JudgeAsync(Bearer(_other.Sign()))).IsAccepted);
        Assert.Equal(TokenOutcome.Invalid, (await JudgeAsync(Bearer(old))).Outcome);
    }

    [Fact]
    public async Task A_cached_token_still_expires()
    {
        Configure(_issuer.InlineKeys);
        string token = _issuer.Sign("'exp':1900000010");
        Assert.True((await JudgeAsync(Bearer(token))).IsAccepted);

        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(TokenOutcome.Invalid, (await JudgeAsync(Bearer(token))).Outcome);
    }

    [Fact]
    public async Task A_cached_token_ends_with_its_key_although_no_other_token_arrives()
    {
        _file = _issuer.KeySet;
        Configure(FromFile);
        string token = _issuer.Sign();
        Assert.True((await JudgeAsync(Bearer(token))).IsAccepted);
        _file = _other.KeySet;

        _time.Advance(TimeSpan.FromMinutes(5));

        Assert.Equal(TokenOutcome.Invalid, (await JudgeAsync(Bearer(token))).Outcome);
    }

    /// <summary>The same claims object shows that the token was not parsed again.</summary>
    [Theory]
    [InlineData("", 0, 0, true)]
    [InlineData("", 6, 20_000, true)]
    [InlineData("", 12, 20_000, false)]
    [InlineData("'CacheConfig':{'Size':3}", 2, 0, true)]
    [InlineData("'CacheConfig':{'Size':3}", 3, 0, false)]
    [InlineData("'CacheConfig':{'Size':0}", 0, 0, false)]
    public async Task Tokens_are_remembered_by_default_within_a_count_and_a_size(string settings, int others, int padding, bool isKept)
    {
        JwtProviderSpec spec = Parse<JwtProviderSpec>($"{_issuer.InlineKeys},{settings}".TrimEnd(','));
        var verifier = new JwtVerifier(new() { Name = "sso", Spec = spec }, ReadFile, _time, _log);
        string token = _issuer.Sign();
        string[] between = [.. Enumerable.Range(0, others).Select(i => _issuer.Sign($"'pad':'{i}{new string('x', padding)}'"))];
        List<GoJsonValue> claims = [];

        foreach (string next in (string[])[token, .. between, token])
        {
            Assert.True((await verifier.VerifyAsync([next], claims, CancellationToken.None).InTimeAsync()).IsAccepted);
        }

        Assert.Equal(isKept, ReferenceEquals(claims[0], claims[^1]));
    }

    [Fact]
    public void Finding_and_removing_a_token_copies_it_once()
    {
        var locations = new TokenLocations([]);
        string token = new('x', 10_000);
        MessageHead request = Bearer(token);
        Assert.Equal(token, Assert.Single(locations.Find(request)));

        long before = GC.GetAllocatedBytesForCurrentThread();
        _ = locations.Find(request);
        locations.Remove(request);
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Equal("/", Show(request));
        Assert.InRange(allocated, 0, (2 * token.Length * sizeof(char)) - 1);
    }

    [Fact]
    public void A_recent_token_is_not_copied_and_a_similar_one_is_not_taken_for_it()
    {
        var recent = new RecentTokens(capacity: 10);
        var locations = new TokenLocations([], recent);
        string token = "a" + new string('x', 100);
        recent.Add(token, keys: null!, new RecentTokens.Entry(Claims: null!, DateTimeOffset.UnixEpoch, Expiry: 0));

        Assert.Same(token, Assert.Single(locations.Find(Bearer(token))));
        foreach (string other in (string[])["b" + token[1..], token[1..], token + "x", "x"])
        {
            Assert.Equal(other, Assert.Single(locations.Find(Bearer(other))));
        }
    }

    [Fact]
    public async Task Neither_forged_tokens_nor_other_changes_of_the_configuration_multiply_the_reads_of_keys()
    {
        _file = _issuer.KeySet;
        for (int i = 0; i < 20; i++)
        {
            Configure(FromFile, "'Audiences':['a']");
            await JudgeAsync(Bearer(_other.Sign("'aud':'a'")));
        }

        // The first read, and the burst of refreshes.
        Assert.Equal(3, _reads);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("<html>")]
    [InlineData("{\"error\":\"down\"}")]
    public async Task Keys_outlast_an_outage_for_a_day(string? failure)
    {
        _file = _issuer.KeySet;
        Configure(FromFile);
        Assert.True((await JudgeAsync(Bearer(_issuer.Sign()))).IsAccepted);
        _file = failure;

        _time.Advance(TimeSpan.FromHours(23));
        Assert.True((await JudgeAsync(Bearer(_issuer.Sign()))).IsAccepted);
        _time.Advance(TimeSpan.FromHours(2));
        Assert.Equal(TokenOutcome.NoKeys, (await JudgeAsync(Bearer(_issuer.Sign()))).Outcome);
        Assert.Contains(_log.Lines, line => line.Contains("provider=sso", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_key_set_may_begin_with_a_byte_order_mark()
    {
        _file = "\uFEFF" + _issuer.KeySet;
        Configure(FromFile);

        Assert.True((await JudgeAsync(Bearer(_issuer.Sign()))).IsAccepted);
    }

    [Fact]
    public async Task Keys_outlast_an_edit_with_their_age_unless_their_source_changes()
    {
        _file = _issuer.KeySet;
        Configure(FromFile, "'Audiences':['a']");
        string former = _issuer.Sign("'aud':'a'");
        string token = _issuer.Sign("'aud':'b'");
        Assert.True((await JudgeAsync(Bearer(former))).IsAccepted);
        _file = null;
        _time.Advance(TimeSpan.FromHours(23));

        Configure(FromFile, "'Audiences':['b']");

        Assert.True((await JudgeAsync(Bearer(token))).IsAccepted);
        Assert.Equal(TokenOutcome.Invalid, (await JudgeAsync(Bearer(former))).Outcome);
        JwtVerifiers edited = _verifiers;
        Configure(FromFile.Replace("/keys", "/others"));
        Assert.Equal(TokenOutcome.NoKeys, (await JudgeAsync(Bearer(token))).Outcome);
        _verifiers = edited;
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(TokenOutcome.NoKeys, (await JudgeAsync(Bearer(token))).Outcome);
    }

    [Theory]
    [InlineData("'URI':'https://a','CacheDuration':'1h','RequestTimeoutMs':9,'JWKSCluster':{'ConnectTimeout':'1s'}", true)]
    [InlineData("'URI':'https://a/b'", false)]
    [InlineData("'URI':'https://a','JWKSCluster':{'TLSCertificates':{'TrustedCA':{'Filename':'/ca'}}}", false)]
    public void The_source_of_remote_keys_is_their_address_and_CA(string edited, bool isSame) => Assert.Equal(
        isSame, KeySetReader.AreSame(Parse<JwksSource>("'Remote':{'URI':'https://a'}"), Parse<JwksSource>("'Remote':{" + edited + "}")));

    private static T Parse<T>(string members)
        where T : IMeshRecord<T> =>
        MeshJson.Parse<T>(Encoding.UTF8.GetBytes($"{{{members}}}".Replace('\'', '"')), strict: true);

    private static MessageHead Bearer(string token) => Request("/|Authorization: Bearer " + token);

    private static MessageHead Request(string text)
    {
        string[] parts = text.Split('|');
        var request = new MessageHead(new HeaderList()) { Method = "GET", Target = parts[0] };
        foreach (string[] header in parts[1..].Select(line => line.Split(": ", 2)))
        {
            request.Headers.Add(header[0], header[1]);
        }

        return request;
    }

    private static string Show(MessageHead request) => request.Target + string.Concat(Enumerable.Range(0, request.Headers.Count)
        .Select(i => $"|{Encoding.UTF8.GetString(request.Headers.NameAt(i))}: {Encoding.UTF8.GetString(request.Headers.ValueAt(i))}"));

    private void Configure(params string[] members)
    {
        JwtProviderSpec spec = Parse<JwtProviderSpec>(string.Join(',', members.Where(member => member.Length > 0)));
        Assert.Null(JwtProviderRules.Validate(spec));
        _verifiers = _verifiers.Update(
            [new() { Name = "sso", Spec = spec }], (provider, earlier) => new JwtVerifier(provider, ReadFile, _time, _log, earlier));
    }

    private byte[] ReadFile(string field, string path)
    {
        Interlocked.Increment(ref _reads);
        return Encoding.UTF8.GetBytes(_file ?? throw new IOException($"{field} {path} is missing"));
    }

    private async Task<TokenVerdict> JudgeAsync(MessageHead request, string providers = "{'Name':'sso'}")
    {
        JwtFilter filter = Parse<JwtFilter>($"'Providers':[{providers}]");
        VerifiedTokens tokens = await _verifiers.VerifyAsync(request, JwtReferences.Of([filter]), CancellationToken.None).InTimeAsync();
        tokens.Forward(request);
        return tokens.Judge(filter);
    }
}
