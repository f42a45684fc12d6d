using K8sConsul.State.Records;

namespace K8sConsul.State.Tests.Model;

internal sealed partial class ModelState
{
    /// <summary>By ID, else by name, else the template whose name is the longest beginning of the one asked for.</summary>
    public PreparedQueryRecord? FindQuery(string nameOrId) =>
        Queries.GetValueOrDefault(Fold(nameOrId))
        ?? Queries.Values.FirstOrDefault(query => query.Name.Length > 0 && SameName(query.Name, nameOrId))
        ?? Queries.Values
            .Where(query => query.IsTemplate && Fold(nameOrId).StartsWith(Fold(query.Name), StringComparison.Ordinal))
            .MaxBy(query => query.Name.Length);

    private bool SetQuery(PreparedQueryRecord query)
    {
        IEnumerable<PreparedQueryRecord> others = Queries.Where(entry => entry.Key != Fold(query.Id)).Select(entry => entry.Value);
        bool isTaken = query.Name.Length > 0
            ? others.Any(other => SameName(other.Name, query.Name)) || Queries.ContainsKey(Fold(query.Name))
            : query.IsTemplate && others.Any(other => other.IsTemplate && other.Name.Length == 0);
        if (isTaken || (query.Session.Length > 0 && !Sessions.ContainsKey(Fold(query.Session))))
        {
            return false;
        }

        ulong created = Queries.GetValueOrDefault(Fold(query.Id))?.CreateIndex ?? _index;
        Queries[Fold(query.Id)] = query with { CreateIndex = created, ModifyIndex = _index };
        return true;
    }

    private void EndQueries(string session)
    {
        foreach (string id in Queries.Where(entry => SameName(entry.Value.Session, session)).Select(entry => entry.Key).ToList())
        {
            Queries.Remove(id);
        }
    }
}
