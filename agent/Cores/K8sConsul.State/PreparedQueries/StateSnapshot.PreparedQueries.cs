using K8sConsul.State.Radix;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    public (ulong Index, PreparedQueryRecord? Query) PreparedQuery(string id, WatchSet? watches = null) => Read(Schema.PreparedQueries, id, watches);

    public (ulong Index, RadixRange<PreparedQueryRecord> Queries) PreparedQueries(WatchSet? watches = null) => All(Schema.PreparedQueries, watches);

    /// <summary>The query with an ID, else the one with a name, else the template with the longest name that the name begins with.</summary>
    public PreparedQueryRecord? FindPreparedQuery(string nameOrId)
    {
        if (nameOrId.Length == 0)
        {
            return null;
        }

        return _tables.Get(Schema.PreparedQueries, new(nameOrId))
            ?? _tables.Get(Schema.PreparedQueriesByName, new(nameOrId))
            ?? _tables.LongestPrefix(Schema.PreparedQueryTemplates, new(nameOrId));
    }
}
