using K8sConsul.Server.PreparedQueries;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.PreparedQueries;

/// <summary>The language of templates. What stands here was asked of Consul 1.8.7, except where a comment says what that does.</summary>
public sealed class InterpolationTests
{
    private const string Pieces = "$ $ $ { { } } \" \" \\ ( ) [ ] + - * / % , . _ é \n 0 1 9 10 2.5 match( match(1) name.full name.prefix agent.segment x ${ ${ } } \\\" $$ 9223372036854775807";

    private static PreparedQueryRecord Query(string service, string name = "t") => new()
    {
        Id = "1",
        Name = name,
        Template = new PreparedQueryTemplate(PreparedQueryRecord.NamePrefixMatch, "^t-(.*)-(.*)$", RemoveEmptyTags: false),
        Service = new PreparedQueryService { Service = service },
    };

    private static string Render(string text) => QueryTemplate.Of(Query(text)).Render("t-foo-bar").Service.Service;

    [Theory]
    [InlineData("plain", "plain")]
    [InlineData("${name.prefix}/${name.suffix}", "t/-foo-bar")]
    [InlineData("${match(1)}-${match(2)}-${match(3)}${match(-1)}", "foo-bar-")]
    [InlineData("$${name.full} $$${name.full} $x a$ a$$b } $$$", "${name.full} $t-foo-bar $x a$ a$b } $$")]
    [InlineData("${match(1 + 1)}${match(1.9)}${match(4/2)}${match( 1 )}${match (1)}", "barfoobarfoofoo")]
    [InlineData("${2+3*4} ${3-1-1} ${-7+3} ${2--3} ${2 - -3} ${7/2} ${-7%3}", "20 1 -4 5 5 3 -1")]
    [InlineData("${7.0/2} ${7/2.0} ${1.0} ${1.} ${0.1+0.2} ${100000000.0*10000000000000000.0}", "3.5 3 1 1 0.30000000000000004 1e+24")]
    [InlineData("${1.5 + \"2\"} ${\"0x10\" + 1} ${01}", "3.5 17 1")]
    [InlineData("${\"a${\"b\"}c\" \"d\"} ${\"}\"} ${\"$${x}\"} ${\"a\\\"b\\\\\\q\"}", "abcd } ${x} a\"b\\\\q")]

    // Consul calculates this once and fails at the second time.
    [InlineData("${match(\"1\")}", "foo")]
    public void Texts_are_rendered(string text, string expected) => Assert.Equal(expected, Render(text));

    [Theory]
    [InlineData("${", "Bad format '${' in Service.Service: parse error: syntax error")]
    [InlineData("${}", "Bad format '${}' in Service.Service: parse error: syntax error")]
    [InlineData("${a b}", "Bad format '${a b}' in Service.Service: parse error: syntax error")]
    [InlineData("${\"a\" name.full}", "Bad format '${\"a\" name.full}' in Service.Service: parse error: syntax error")]
    [InlineData("${match(1,)}", "Bad format '${match(1,)}' in Service.Service: parse error: syntax error")]
    [InlineData("${1 < 2}", "Bad format '${1 < 2}' in Service.Service: parse error: syntax error")]
    [InlineData("${9223372036854775808}", "Bad format '${9223372036854775808}' in Service.Service: parse error: syntax error")]
    [InlineData("é${x}", "Bad evaluation for 'é${x}' in Service.Service: 1:4: unknown variable accessed: x")]
    [InlineData("${1 + x}", "Bad evaluation for '${1 + x}' in Service.Service: 1:6: unknown variable accessed: x")]
    [InlineData("${match(name.x)}", "Bad evaluation for '${match(name.x)}' in Service.Service: 1:9: unknown variable accessed: name.x")]
    [InlineData("${name.full + 1}", "Bad evaluation for '${name.full + 1}' in Service.Service: __builtin_StringToInt: strconv.ParseInt: parsing \"t\": invalid syntax")]
    [InlineData("${1.5 + match(3)}", "Bad evaluation for '${1.5 + match(3)}' in Service.Service: __builtin_StringToFloat: strconv.ParseFloat: parsing \"\": invalid syntax")]

    // Consul's servers end at these.
    [InlineData("${1/0}", "Bad evaluation for '${1/0}' in Service.Service: integer divide by zero")]
    [InlineData("${+1}", "Bad format '${+1}' in Service.Service: parse error: syntax error")]
    public void Mistakes_are_told_when_the_query_is_stored(string text, string mistake) => Assert.Equal(mistake, QueryTemplate.FindError(Query(text)));

    [Fact]
    public void What_is_nested_too_deeply_is_refused()
    {
        Assert.Null(QueryTemplate.FindError(Query("${" + new string('(', 30) + "1" + new string(')', 30) + "}")));
        Assert.EndsWith("syntax error", QueryTemplate.FindError(Query("${" + new string('(', 100_000))), StringComparison.Ordinal);
        Assert.EndsWith("syntax error", QueryTemplate.FindError(Query("${" + new string('-', 100_000))), StringComparison.Ordinal);
        Assert.EndsWith("syntax error", QueryTemplate.FindError(Query(string.Concat(Enumerable.Repeat("${\"", 100_000)))), StringComparison.Ordinal);
    }

    [Fact]
    public void A_name_cannot_be_multiplied_without_end()
    {
        string text = string.Concat(Enumerable.Repeat("${name.full}", 2_000));
        Assert.Null(QueryTemplate.FindError(Query(text)));
        Exception refusal = Assert.ThrowsAny<Exception>(() => QueryTemplate.Of(Query(text)).Render(new string('t', 1_000)));
        Assert.EndsWith("the texts exceed 1048576 characters", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Long_sums_need_no_more_stack_than_short_ones() => Assert.Equal("100001", Render("${1" + string.Concat(Enumerable.Repeat("+1", 100_000)) + "}"));

    /// <summary>Any text is rendered or refused with a reason, and always the same.</summary>
    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Random_texts_are_rendered_or_refused(int seed)
    {
        string[] pieces = Pieces.Split(' ');
        var random = new Random(seed);
        int rendered = 0;
        for (int i = 0; i < 20_000; i++)
        {
            string text = string.Concat(Enumerable.Range(0, 1 + random.Next(9)).Select(_ => pieces[random.Next(pieces.Length)] + (random.Next(4) == 0 ? " " : "")));
            text = random.Next(2) == 0 ? text : "${" + text + "}";
            PreparedQueryRecord query = Query(text) with { Template = new PreparedQueryTemplate(PreparedQueryRecord.NamePrefixMatch, string.Empty, RemoveEmptyTags: false) };
            string? mistake = QueryTemplate.FindError(query);
            Assert.Equal(mistake, QueryTemplate.FindError(query));
            if (mistake is null && text.Contains("${", StringComparison.Ordinal))
            {
                rendered++;
            }
        }

        SeedCoverage.Require(rendered > 500, $"only {rendered} texts with expressions were sound");
    }
}
