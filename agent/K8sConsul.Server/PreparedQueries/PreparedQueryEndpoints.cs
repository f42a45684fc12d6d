using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.PreparedQueries.Interpolation;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Telemetry;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.Server.PreparedQueries;

/// <summary><c>/v1/query…</c></summary>
public sealed class PreparedQueryEndpoints(StateReader reader, ICommandLog log, QueryExecutor executor, PreparedQueryMetrics metrics)
{
    private static ApiRefusedException NotFound => new(404, "Query not found");

    internal ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken) => reader.ReadAsync(
        request,
        static (state, watches) => state.PreparedQueries(watches),
        (RadixRange<PreparedQueryRecord> queries) => ApiResponse.Json(request, json =>
            RecordJson.WriteList(json, queries, (json, query) => PreparedQueryJson.Write(json, query, SeesTokens(request)))),
        tellConsistency: true,
        cancellationToken);

    internal ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (Uuid.Lookup(request.Argument) is { } wrong)
        {
            throw new ApiRefusedException(500, LookupFailed(wrong), withReadMeta: true);
        }

        return reader.ReadAsync(
            request,
            (state, watches) =>
            {
                (ulong index, PreparedQueryRecord? query) = state.Whole.PreparedQuery(request.Argument, watches);

                // Who waits for a change of a query that has gone is told at once.
                return (index, query ?? throw NotFound);
            },
            query =>
            {
                // Without a name the ID is the secret, which the caller knows.
                if (query.HasRules)
                {
                    DemandRead(request, query);
                }

                return ApiResponse.Json(request, json =>
                {
                    json.BeginArray();
                    PreparedQueryJson.Write(json, query, SeesTokens(request));
                    json.EndArray();
                });
            },
            tellConsistency: true,
            cancellationToken);
    }

    internal async ValueTask<ApiResponse> CreateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        PreparedQueryRecord query = PreparedQueryBody.Read(request);
        if (query.Id.Length > 0)
        {
            throw ApiRefusedException.Failed("ID must be empty when creating a new prepared query");
        }

        query = query with { Id = Uuid.Create() };
        DemandWrite(request.Authorizer, query);
        await StoreAsync(PreparedQueryOperation.Create, query).ConfigureAwait(false);
        return ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Name("ID"u8);
            json.String(query.Id);
            json.EndObject();
        });
    }

    internal async ValueTask<ApiResponse> UpdateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        PreparedQueryRecord query = request.Body.IsEmpty ? new PreparedQueryRecord { Id = string.Empty } : PreparedQueryBody.Read(request);
        DemandWrite(request.Authorizer, query);
        await StoreAsync(PreparedQueryOperation.Update, query with { Id = FindToChange(request).Id }).ConfigureAwait(false);
        return ApiResponse.Empty();
    }

    internal async ValueTask<ApiResponse> DeleteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var query = new PreparedQueryRecord { Id = FindToChange(request).Id };
        await log.ApplyAsync(new PreparedQueryCommand(PreparedQueryOperation.Delete, query)).ConfigureAwait(false);
        return ApiResponse.Empty();
    }

    internal async ValueTask<ApiResponse> ExecuteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        long started = metrics.Now;
        ApiResponse answer = await executor.ExecuteAsync(request, Resolve(request), cancellationToken).ConfigureAwait(false);
        metrics.Execute.Since(started);
        return answer;
    }

    internal async ValueTask<ApiResponse> ExecuteForOthersAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        long started = metrics.Now;
        ApiResponse answer = await executor.ExecuteForOthersAsync(request, cancellationToken).ConfigureAwait(false);
        metrics.ExecuteRemote.Since(started);
        return answer;
    }

    internal ValueTask<ApiResponse> ExplainAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        long started = metrics.Now;
        ReadOptions options = ReadOptions.Parse(request);
        PreparedQueryRecord query = Resolve(request);
        DemandRead(request, query);
        (StateSnapshot state, ReadFreshness now) = reader.TakeState();
        ReadMeta meta = StateReader.Meta(state, index: 1, options, tellConsistency: true, now);
        ApiResponse answer = ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Name("Query"u8);
            PreparedQueryJson.Write(json, query, SeesTokens(request));
            PreparedQueryJson.WriteMeta(json, meta);
            json.EndObject();
        });
        metrics.Explain.Since(started);
        return ValueTask.FromResult(answer.WithMeta(meta));
    }

    /// <summary>The query with this ID or name; a template is rendered.</summary>
    private PreparedQueryRecord Resolve(ApiRequest request)
    {
        PreparedQueryRecord query = reader.Current.FindPreparedQuery(request.Argument) ?? throw NotFound;
        if (!query.IsTemplate)
        {
            return query;
        }

        if (string.Equals(query.Id, request.Argument, StringComparison.OrdinalIgnoreCase))
        {
            throw new ApiRefusedException(500, "prepared query templates can only be resolved up by name, not by ID", withReadMeta: true);
        }

        try
        {
            return QueryTemplate.Of(query).Render(request.Argument);
        }
        catch (InterpolationException mistake)
        {
            throw new ApiRefusedException(500, mistake.Message, withReadMeta: true);
        }
    }

    private async ValueTask StoreAsync(string operation, PreparedQueryRecord query)
    {
        if (PreparedQueryRules.FindError(query) is { } mistake)
        {
            throw ApiRefusedException.Failed(mistake);
        }

        ApplyOutcome outcome = await log.ApplyAsync(new PreparedQueryCommand(operation, query)).ConfigureAwait(false);
        if (outcome.Result.Refused is { } refused)
        {
            throw ApiRefusedException.Failed(refused);
        }
    }

    /// <summary>The stored query that a call changes.</summary>
    private PreparedQueryRecord FindToChange(ApiRequest request)
    {
        if (Uuid.Lookup(request.Argument) is { } wrong)
        {
            throw ApiRefusedException.Failed("Prepared Query lookup failed: " + LookupFailed(wrong));
        }

        PreparedQueryRecord present = reader.Current.PreparedQuery(request.Argument).Query
            ?? throw ApiRefusedException.Failed($"Cannot modify non-existent prepared query: '{request.Argument}'");
        DemandWrite(request.Authorizer, present);
        return present;
    }

    private static string LookupFailed(string why) => "failed prepared query lookup: index error: " + why;

    private static bool SeesTokens(ApiRequest request) => request.Authorizer.May(AclAccess.Write, AclResource.Acl);

    private static void DemandWrite(Authorizer authorizer, PreparedQueryRecord query)
    {
        if (query.HasRules)
        {
            authorizer.Demand(AclAccess.Write, AclResource.Query, query.Name);
        }
    }

    private static void DemandRead(ApiRequest request, PreparedQueryRecord query)
    {
        if (!StateView.Sees(request.Authorizer, query))
        {
            string refusal = AclDenial.Refusal(request.Authorizer, AclAccess.Read, AclResource.Query, query.Name).Message;
            throw new ApiRefusedException(403, refusal, withReadMeta: true) { Code = RefusalCode.PermissionDenied };
        }
    }
}
