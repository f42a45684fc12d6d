using K8sConsul.Go;
using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    /// <returns>Why the query is refused, or null. Then nothing has changed.</returns>
    public string? PreparedQuerySet(PreparedQueryRecord query)
    {
        PreparedQueryRecord? existing = Get(Schema.PreparedQueries, new(query.Id));
        if (query.Name.Length > 0)
        {
            if (IsOther(Get(Schema.PreparedQueriesByName, new(query.Name))))
            {
                return $"name '{query.Name}' aliases an existing query name";
            }
        }
        else if (query.IsTemplate && IsOther(Get(Schema.PreparedQueryTemplates, new(string.Empty))))
        {
            return "a query template with an empty name already exists";
        }

        // Queries are found by ID before they are by name: such a name would never be reached, or take another's place.
        if (query.Name.Length > 0 && Get(Schema.PreparedQueries, new(query.Name)) is not null)
        {
            return $"name '{query.Name}' aliases an existing query ID";
        }

        if (query.Session.Length > 0 && Get(Schema.Sessions, new(query.Session)) is null)
        {
            return "invalid session " + GoText.Quote(query.Session);
        }

        Set(Schema.PreparedQueries, query with { CreateIndex = existing?.CreateIndex ?? _index, ModifyIndex = _index });
        Touch(Schema.PreparedQueries);
        return null;

        bool IsOther(PreparedQueryRecord? found) => found is not null && !string.Equals(found.Id, existing?.Id, StringComparison.Ordinal);
    }

    /// <summary>An unknown one is no error.</summary>
    public void PreparedQueryDelete(string id)
    {
        if (Remove(Schema.PreparedQueries, new(id)) is not null)
        {
            Touch(Schema.PreparedQueries);
        }
    }

    private void DeletePreparedQueriesOf(string session)
    {
        foreach (PreparedQueryRecord query in Scan(Schema.PreparedQueriesBySession, TableKey.Under(session)))
        {
            PreparedQueryDelete(query.Id);
        }
    }
}
