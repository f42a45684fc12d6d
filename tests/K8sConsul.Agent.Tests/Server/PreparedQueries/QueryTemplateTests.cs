using K8sConsul.Server.PreparedQueries;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.PreparedQueries;

public sealed class QueryTemplateTests
{
    [Fact]
    public void A_template_with_a_class_of_all_letters_is_checked_and_rendered_with_little_memory()
    {
        PreparedQueryRecord query = Template(@"^geo-(\pL+)$");
        Assert.Null(QueryTemplate.FindError(query));
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Null(QueryTemplate.FindError(query));
        Assert.Equal("köln", QueryTemplate.Of(query).Render("geo-köln").Service.Service);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1_000_000);
    }

    [Fact]
    public void A_pattern_that_earlier_releases_cannot_compile_is_refused() => Assert.Equal(
        @"Bad Regexp: error parsing regexp: expression too large: `(\pL{300})`", QueryTemplate.FindError(Template(@"(\pL{300})")));

    private static PreparedQueryRecord Template(string pattern) => new()
    {
        Id = "query",
        Name = "geo-",
        Template = new PreparedQueryTemplate(PreparedQueryRecord.NamePrefixMatch, pattern, RemoveEmptyTags: false),
        Service = new PreparedQueryService { Service = "${match(1)}" },
    };
}
