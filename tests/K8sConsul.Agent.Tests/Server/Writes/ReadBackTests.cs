using K8sConsul.Agent.Tests.Requests;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>
/// Goal: a read gives back what was written, because tools such as Terraform compare the two. Method: each field of each example gets an
/// ordinary value that normalizing would change, such as a text in both cases or a list that is not sorted. If the write is accepted, one
/// of the example's reads must show that value under the field's name.
/// </summary>
public sealed class ReadBackTests
{
    /// <summary>The ends of the paths of fields that a read does not give back, by reason.</summary>
    private static readonly Dictionary<string, string[]> _exceptions = new()
    {
        ["the server computes it"] = [".Precedence", ".LegacyID", "Checks.0.ServiceName", "Checks.0.ServiceTags", "Checks.0.ServiceTags.0"],
        ["a link with an ID gets the name of its record"] = ["Policies.0.Name", "Roles.0.Name"],
        ["the URL names the record"] = ["/ body.ID", "exact body.ID", "exact body.SourceName", "exact body.DestinationName"],
        ["it is an option of the request"] = [".SkipNodeUpdate", ".ServerExternalAddresses", ".ServerExternalAddresses.0"],
        ["it becomes part of the token's description"] = ["login body.Meta", "login body.Meta.a"],
        ["weights without Passing get the defaults"] = [".Weights.Warning"],
        ["each check is a record of its own"] = ["register body.Checks"],
        ["the HTTP port refuses it"] = [" body.Namespace"],
    };

    [Fact]
    [CiTier]
    public async Task Each_field_of_each_write_is_read_back_as_it_was_written()
    {
        StartingState start = await StartingState.SmallAsync();
        string[] exceptions = [.. _exceptions.Values.SelectMany(ends => ends)];
        List<string> changed = [];
        HashSet<string> usedExceptions = [];
        int stored = 0;
        foreach (DeclaredExample declared in DeclaredExample.OfWrites.Where(IsReadBack))
        {
            foreach (Variation variation in FieldsOf(declared).SelectMany(ValuesFor))
            {
                bool? isReadBack = await TryAsync(start, declared, variation);
                stored += isReadBack is null ? 0 : 1;
                if (isReadBack != false)
                {
                    continue;
                }

                string place = $"{declared.Route.Path} {variation.Field}";
                if (Array.Find(exceptions, end => place.EndsWith(end, StringComparison.Ordinal)) is { } known)
                {
                    usedExceptions.Add(known);
                }
                else
                {
                    changed.Add($"{place} = {variation.Description}");
                }
            }
        }

        Assert.True(changed.Count == 0, string.Join('\n', changed.Distinct()));
        Assert.Empty(exceptions.Except(usedExceptions));
        Assert.True(stored > 500, $"only {stored} writes were stored");
    }

    private static bool IsReadBack(DeclaredExample declared) =>
        declared.Example is { Reads.Count: > 0, IsStoredLater: false }
        && !declared.Route.Path.StartsWith("/v1/internal/", StringComparison.Ordinal);

    /// <summary>
    /// The server sets indexes and hashes. The type of a transaction also has the fields of operations that do not run, and its records are
    /// those of a registration.
    /// </summary>
    private static IEnumerable<RequestField> FieldsOf(DeclaredExample declared) => RequestFields.Of(declared)
        .Where(field => field.Path is ["body", .., not ("CreateIndex" or "ModifyIndex" or "Hash")])
        .Where(field => declared.Route.Path != "/v1/txn" || (field.IsInExample && field.Path is [_, _, _, not "Verb", ..]));

    private static IEnumerable<Variation> ValuesFor(RequestField field) => field switch
    {
        { Values.Count: > 0, Kind: FieldKind.Text } => field.Values.Select(value => Variation.Text(field, value)),
        { Kind: FieldKind.Text, Path: [.., "ExpirationTime"] } => [Variation.Text(field, "2999-01-02T03:04:05.5-03:30")],
        { Kind: FieldKind.Text } => [Variation.Text(field, "Mixed-Case"), Variation.Text(field, "/Path")],
        { Kind: FieldKind.Duration } => [Variation.Text(field, "2h0m30s")],
        { Kind: FieldKind.Number } => [Variation.Raw(field, "42")],
        { Kind: FieldKind.Flag } => [Variation.Raw(field, "true")],
        { Kind: FieldKind.Map, HoldsTexts: true } => [Variation.MapWith(field, "another key", ["Mixed-Case"])],
        { Kind: FieldKind.List, HoldsTexts: true } => [new Variation(field, "b, c, a", _ => new List<object> { "b", "c", "a" })],
        { Kind: FieldKind.List } => [new Variation(field, "three elements, not sorted", Unsorted)],
        _ => [],
    };

    private static object Unsorted(object? list)
    {
        if (list is not List<object> { Count: > 0 } items || !JsonTree.Write(items[^1]).Contains(RequestScript.ItemPrefix))
        {
            return list ?? new List<object>();
        }

        IEnumerable<object> copies = "bca".Select(
            letter => JsonTree.MapTexts(items[^1], text => text.Replace(RequestScript.ItemPrefix, $"{letter}", StringComparison.Ordinal)));
        return items.SkipLast(1).Concat(copies).ToList();
    }

    /// <returns>Whether a read shows the value; null if the write is refused.</returns>
    private static async Task<bool?> TryAsync(StartingState start, DeclaredExample declared, Variation variation)
    {
        await using LoneServer server = await LoneServer.StartAsync(start.State);
        Assert.True((await server.SendAsync(new GeneratedRequest("PUT", "/v1/operator/raft/raise-format", []))).IsAccepted);
        var script = new RequestScript(number: 1, StartingState.Holder, (_, request) => server.SendAsync(request));
        Exchange exchange = await script.RunAsync(new RequestCase(declared, [variation]));
        object written = variation.Field.Path.Aggregate<string, object?>(exchange.Parts, JsonTree.Child)!;
        if (!exchange.Reply.IsAccepted || written is List<object> { Count: 0 })
        {
            return null;
        }

        string name = variation.Field.Path.Last(step => !char.IsAsciiDigit(step[0]));
        foreach (string path in declared.Example.Reads)
        {
            Reply reply = await server.SendAsync(script.FollowUp($"GET {path}", exchange));
            object? body = reply.Status == 200 ? JsonTree.Parse(reply.Text) : null;
            if (body is not null && ValuesUnder(name, body, parent: string.Empty).Any(read => Shows(read, written)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The values of all members with this name, and the elements of those that are lists.</summary>
    private static IEnumerable<object> ValuesUnder(string name, object tree, string parent)
    {
        IEnumerable<object> inner = tree switch
        {
            Dictionary<string, object> members => members.SelectMany(member => ValuesUnder(name, member.Value, member.Key)),
            List<object> items => items.SelectMany(item => ValuesUnder(name, item, parent)),
            _ => [],
        };
        return parent.Equals(name, StringComparison.OrdinalIgnoreCase) ? inner.Prepend(tree) : inner;
    }

    /// <summary>An object may have further members. A duration may be shown in nanoseconds.</summary>
    private static bool Shows(object? read, object written) => (read, written) switch
    {
        (Dictionary<string, object> shown, Dictionary<string, object> members) =>
            members.All(member => Shows(shown.GetValueOrDefault(member.Key), member.Value)),
        (List<object> shown, List<object> items) => shown.Count == items.Count && shown.Zip(items, Shows).All(isShown => isShown),
        (RawJson { Text: "7230000000000" }, "2h0m30s") => true,
        _ => written.Equals(read),
    };
}
