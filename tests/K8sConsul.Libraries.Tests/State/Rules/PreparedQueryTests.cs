using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Tests.Support;

namespace K8sConsul.State.Tests.Rules;

/// <summary>What clients are told of names that are taken. That it is told in all cases is for the model to check.</summary>
public sealed class PreparedQueryTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void Refusals_are_in_Consuls_words()
    {
        Assert.Null(Set(new PreparedQueryRecord { Id = "id-1", Name = "web" }));
        Assert.Equal("name 'WEB' aliases an existing query name", Set(new PreparedQueryRecord { Id = "id-2", Name = "WEB" }));
        Assert.Equal("name 'id-1' aliases an existing query ID", Set(new PreparedQueryRecord { Id = "id-2", Name = "id-1" }));
        Assert.Equal("invalid session \"none\"", Set(new PreparedQueryRecord { Id = "id-2", Session = "none" }));

        var all = new PreparedQueryTemplate(PreparedQueryRecord.NamePrefixMatch, string.Empty, RemoveEmptyTags: false);
        Assert.Null(Set(new PreparedQueryRecord { Id = "id-3", Template = all }));
        Assert.Equal("a query template with an empty name already exists", Set(new PreparedQueryRecord { Id = "id-4", Template = all }));
        Assert.Null(Set(new PreparedQueryRecord { Id = "id-3", Template = all }));
    }

    [Fact]
    public void A_log_line_cannot_show_the_token() => Assert.DoesNotContain(
        "secret",
        new PreparedQueryCommand(PreparedQueryOperation.Create, new PreparedQueryRecord { Id = "id", Token = "secret" }).ToString(),
        StringComparison.Ordinal);

    private string? Set(PreparedQueryRecord query) => _store.Run(new PreparedQueryCommand(PreparedQueryOperation.Create, query)).Refused;
}
