using System.Text;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;
using K8sConsul.State.Tests.Radix;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Tests.Model;

/// <summary>What must hold between the tables of every version.</summary>
internal static class TableInvariants
{
    /// <summary>Derived tables, and that nothing points to what is not there.</summary>
    public static void Check(Tables tables)
    {
        CheckDerived(tables);
        CheckReferences(tables);
        CheckIndexNames(tables);
    }

    /// <summary>Every secondary table equals what its primary table says it should be, to the object.</summary>
    public static void CheckDerived(Tables tables)
    {
        NodeRecord[] nodes = [.. tables.All(Schema.Nodes)];
        ServiceRecord[] services = [.. tables.All(Schema.Services)];
        CheckRecord[] checks = [.. tables.All(Schema.Checks)];
        KvRecord[] entries = [.. tables.All(Schema.Kv)];
        SessionRecord[] sessions = [.. tables.All(Schema.Sessions)];
        Same(tables.Tree(Schema.Nodes), nodes.Select(node => (Key(node.Node), node)));
        Same(tables.Tree(Schema.NodesById), nodes.Where(node => node.Id.Length > 0).Select(node => (Key(node.Id), node)));
        Same(tables.Tree(Schema.Services), services.Select(service => (Key(service.Node, service.Id), service)));
        Same(tables.Tree(Schema.ServicesByName), services.Select(service => (Key(service.Service, service.Node, service.Id), service)));
        Same(
            tables.Tree(Schema.ServicesByConnect),
            services.Where(service => StateTransaction.ConnectTarget(service) is not null)
                .Select(service => (Key(StateTransaction.ConnectTarget(service)!, service.Node, service.Id), service)));
        Same(tables.Tree(Schema.Checks), checks.Select(check => (Key(check.Node, check.CheckId), check)));
        Same(tables.Tree(Schema.ChecksByService), checks.Select(check => (Key(check.Node, check.ServiceId, check.CheckId), check)));
        Same(
            tables.Tree(Schema.ChecksByServiceName),
            checks.Where(check => check.ServiceName.Length > 0).Select(check => (Key(check.ServiceName, check.Node, check.CheckId), check)));
        Same(tables.Tree(Schema.ChecksByStatus), checks.Select(check => (Key(check.Status, check.Node, check.CheckId), check)));
        Same(tables.Tree(Schema.Kv), entries.Select(entry => (entry.Key, entry)));
        Same(tables.Tree(Schema.KvBySession), entries.Where(entry => entry.Session.Length > 0).Select(entry => (Key(entry.Session) + "\0" + entry.Key, entry)));
        Same(tables.Tree(Schema.Tombstones), tables.All(Schema.Tombstones).Select(tombstone => (tombstone.Key, tombstone)));
        Same(tables.Tree(Schema.Sessions), sessions.Select(session => (Key(session.Id), session)));
        Same(tables.Tree(Schema.SessionsByNode), sessions.Select(session => (Key(session.Node, session.Id), session)));
        Same(
            tables.Tree(Schema.SessionsByCheck),
            sessions.SelectMany(session => session.CheckIds().Distinct(StringComparer.OrdinalIgnoreCase).Select(check => (Key(session.Node, check, session.Id), session))));
        Same(tables.Tree(Schema.Coordinates), tables.All(Schema.Coordinates).Select(coordinate => (Key(coordinate.Node, coordinate.Segment), coordinate)));
        PreparedQueryRecord[] queries = [.. tables.All(Schema.PreparedQueries)];
        Same(tables.Tree(Schema.PreparedQueries), queries.Select(query => (Key(query.Id), query)));
        Same(tables.Tree(Schema.PreparedQueriesByName), queries.Where(query => query.Name.Length > 0).Select(query => (Key(query.Name), query)));
        Same(tables.Tree(Schema.PreparedQueryTemplates), queries.Where(query => query.IsTemplate).Select(query => (Key(query.Name), query)));
        Same(tables.Tree(Schema.PreparedQueriesBySession), queries.Where(query => query.Session.Length > 0).Select(query => (Key(query.Session, query.Id), query)));
        Same(tables.Tree(Schema.Indexes), tables.All(Schema.Indexes).Select(index => (Key(index.Name), index)));
    }

    private static void CheckReferences(Tables tables)
    {
        foreach (ServiceRecord service in tables.All(Schema.Services))
        {
            Assert.NotNull(tables.Get(Schema.Nodes, new(service.Node)));
        }

        foreach (CheckRecord check in tables.All(Schema.Checks))
        {
            Assert.NotNull(tables.Get(Schema.Nodes, new(check.Node)));
            Assert.True(check.ServiceId.Length == 0 || tables.Get(Schema.Services, new(check.Node, check.ServiceId)) is not null);
        }

        foreach (SessionRecord session in tables.All(Schema.Sessions))
        {
            Assert.NotNull(tables.Get(Schema.Nodes, new(session.Node)));
            foreach (string check in session.CheckIds())
            {
                Assert.NotEqual(CheckStatus.Critical, Assert.IsType<CheckRecord>(tables.Get(Schema.Checks, new(session.Node, check))).Status);
            }
        }

        foreach (KvRecord entry in tables.All(Schema.Kv))
        {
            Assert.True(entry.Session.Length == 0 || tables.Get(Schema.Sessions, new(entry.Session)) is not null);
        }

        foreach (PreparedQueryRecord query in tables.All(Schema.PreparedQueries))
        {
            Assert.True(query.Session.Length == 0 || tables.Get(Schema.Sessions, new(query.Session)) is not null);
        }

        foreach (CoordinateRecord coordinate in tables.All(Schema.Coordinates))
        {
            Assert.NotNull(tables.Get(Schema.Nodes, new(coordinate.Node)));
        }
    }

    /// <summary>A service name has an index exactly while it has instances, and so has a mesh destination.</summary>
    private static void CheckIndexNames(Tables tables)
    {
        IEnumerable<string> expected = tables.All(Schema.Services).Select(service => Key("service." + service.Service))
            .Concat(tables.All(Schema.Services).Select(StateTransaction.ConnectTarget).OfType<string>().Select(target => Key("connect." + target)))
            .Distinct().Order(StringComparer.Ordinal);
        IEnumerable<string> found = tables.All(Schema.Indexes).Select(index => Key(index.Name))
            .Where(name => name.StartsWith("service.", StringComparison.Ordinal) || name.StartsWith("connect.", StringComparison.Ordinal));
        Assert.Equal(expected, found.Order(StringComparer.Ordinal));
    }

    private static void Same<T>(RadixTree<T> table, IEnumerable<(string Key, T Value)> expected)
        where T : class
    {
        var wanted = expected.ToDictionary(row => row.Key, row => row.Value, StringComparer.Ordinal);
        List<(byte[] Key, T Value)> found = RadixShape.Check(table);
        Assert.Equal(wanted.Keys.Order(StringComparer.Ordinal), found.Select(row => Encoding.UTF8.GetString(row.Key)).Order(StringComparer.Ordinal));
        foreach ((byte[] key, T value) in found)
        {
            Assert.Same(wanted[Encoding.UTF8.GetString(key)], value);
        }
    }

    private static string Key(params string[] parts) => string.Join('\0', parts).ToLowerInvariant();
}
