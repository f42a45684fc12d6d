using System.Globalization;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Clustering.Serving;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.Clocks;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.Kv;
using K8sConsul.Server.Telemetry;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Transactions;

/// <summary><c>/v1/txn</c></summary>
public sealed class TxnEndpoints(
    StateStore store,
    CatalogWriter writer,
    OperationRunner runner,
    Func<ReadFreshness> freshness,
    Predicate<string> isDelayed,
    KvStamps stamps,
    KvFirstUse firstUse,
    ClockGuard clock,
    string datacenter,
    long valueBytesMax,
    RpcMetrics metrics)
{
    internal ValueTask<ApiResponse> RunAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        List<TxnOperation> operations = TxnBody.Decode(request.Body.Span, datacenter, valueBytesMax);
        if (operations.Exists(TxnBody.IsWrite))
        {
            return runner.RunAsync(request, Need.Leader, (r, stop) => WriteAsync(r, operations, stop), cancellationToken);
        }

        long started = metrics.Now;
        ReadOptions options = ReadOptions.Parse(request);
        return runner.RunAsync(
            request, options.NeedOf(mayBlock: false), (r, _) => new(Read(r, operations, options, started)), cancellationToken);
    }

    private ApiResponse Read(ApiRequest request, List<TxnOperation> operations, ReadOptions options, long started)
    {
        ReadFreshness now = options.Consistency == Consistency.Stale ? freshness() : new ReadFreshness(KnownLeader: true, TimeSpan.Zero);
        List<TxnError> refused = Refuse(request.Authorizer, operations);
        CommandResult result = refused.Count > 0 ? new CommandResult { Errors = refused } : store.Read(operations);
        metrics.TxnRead.Since(started);
        return Respond(request, result, now)
            .WithHeader("X-Consul-Knownleader", now.KnownLeader ? "true" : "false")
            .WithHeader("X-Consul-Lastcontact", ((long)now.LastContact.TotalMilliseconds).ToString(CultureInfo.InvariantCulture));
    }

    private async ValueTask<ApiResponse> WriteAsync(ApiRequest request, List<TxnOperation> operations, CancellationToken cancellationToken)
    {
        List<TxnError> refused = Refuse(request.Authorizer, operations);

        // A sync can do without the check, so the check is not worth the way back to release 2.4.
        int check = operations.FindIndex(static operation => operation is TxnSettingsCheck);
        if (refused.Count == 0 && check >= 0 && !store.Current.Knows(FormatVersion.Release25))
        {
            refused.Add(new TxnError(check, $"{TxnSettingsCheck.Name} needs a cluster that stores format version 12"));
        }

        if (refused.Count > 0)
        {
            return Respond(request, new CommandResult { Errors = refused }, read: null);
        }

        if (operations.Exists(static operation => operation is TxnKvOperation { Expiry: not null }))
        {
            DateTimeOffset now = await clock.StartOfTtlAsync(cancellationToken).ConfigureAwait(false);
            return await WriteAsFirstUseAsync(request, WithDeadlines(operations, now), cancellationToken).ConfigureAwait(false);
        }

        if (KvMessages.HasMessage(request))
        {
            return await WriteAsFirstUseAsync(request, operations, cancellationToken).ConfigureAwait(false);
        }

        long started = metrics.Now;
        var command = new TxnCommand(operations) { Stamp = stamps.For(request, operations) };
        CommandResult result = await writer
            .WriteAsync(request.Authorizer, command, catalog => TxnPermissions.Refuse(catalog, operations), cancellationToken)
            .ConfigureAwait(false);
        metrics.TxnApply.Since(started);
        return Respond(request, result, read: null);
    }

    /// <summary>For a transaction that may raise the format version.</summary>
    private async ValueTask<ApiResponse> WriteAsFirstUseAsync(
        ApiRequest request, List<TxnOperation> operations, CancellationToken cancellationToken)
    {
        long started = metrics.Now;
        var command = new TxnCommand(operations) { Stamp = stamps.For(request, operations) };
        string? warning = null;
        CommandResult result = await writer
            .WriteAsync(request.Authorizer, command, catalog => TxnPermissions.Refuse(catalog, operations), ApplyAsync, cancellationToken)
            .ConfigureAwait(false);
        metrics.TxnApply.Since(started);
        return Respond(request, result, read: null).WithReceipt(request, command.Stamp, warning);

        async ValueTask<CommandResult> ApplyAsync()
        {
            (CommandResult applied, warning) = await firstUse.ApplyAsync(command, cancellationToken).ConfigureAwait(false);
            return applied;
        }
    }

    private static List<TxnOperation> WithDeadlines(List<TxnOperation> operations, DateTimeOffset now) =>
        operations.ConvertAll(operation => operation is TxnKvOperation { Expiry: { } expiry } kv
            ? kv with { Expiry = expiry with { Deadline = now + expiry.Ttl } }
            : operation);

    private List<TxnError> Refuse(Authorizer authorizer, List<TxnOperation> operations)
    {
        var errors = new List<TxnError>();
        for (int i = 0; i < operations.Count; i++)
        {
            // A caller without the permission must not learn from the error whether the key is within a lock delay.
            TxnOperation operation = operations[i];
            bool seesDelay = operation is TxnKvOperation { Verb: KvVerb.Lock } && TxnPermissions.Refuse(authorizer, operation) is null;
            Predicate<string> showsDelay = seesDelay ? isDelayed : static _ => false;
            if ((TxnBody.Refuse(operation, showsDelay) ?? TxnPermissions.Refuse(authorizer, operation)) is { } what)
            {
                errors.Add(new TxnError(i, what));
            }
        }

        return errors;
    }

    /// <param name="read">How fresh the state was for a read-only transaction; null for a transaction that writes.</param>
    private static ApiResponse Respond(ApiRequest request, CommandResult result, ReadFreshness? read) => ApiResponse.Json(
        request,
        json =>
        {
            json.BeginObject();
            json.Name("Results"u8);
            WriteResults(json, result, request.Authorizer);
            json.Name("Errors"u8);
            WriteErrors(json, result.Errors);
            if (read is { } age)
            {
                json.Name("Index"u8);
                json.Number(0);
                json.Name("LastContact"u8);
                json.Number(GoDuration.FromTimeSpan(age.LastContact).Nanoseconds);
                json.Name("KnownLeader"u8);
                json.Bool(age.KnownLeader);
                json.Name("ConsistencyLevel"u8);
                json.String(string.Empty);
            }

            json.EndObject();
        },
        status: result.Errors.Count > 0 ? 409 : 200);

    private static void WriteResults(GoJsonWriter json, CommandResult result, Authorizer authorizer)
    {
        if (result.Errors.Count > 0)
        {
            json.Null();
            return;
        }

        json.BeginArray();
        json.Items(result.Results.Where(row => authorizer.IsUnlimited || TxnPermissions.MayRead(authorizer, row)), WriteResult);
        json.EndArray();
    }

    private static void WriteResult(GoJsonWriter json, TxnResult row)
    {
        json.BeginObject();
        switch (row)
        {
            case { Kv: { } entry }:
                json.Name("KV"u8);
                RecordJson.WriteKv(json, entry);
                break;
            case { Node: { } node }:
                json.Name("Node"u8);
                RecordJson.WriteNode(json, node);
                break;
            case { Service: { } service }:
                json.Name("Service"u8);
                RecordJson.WriteNodeService(json, service, tagsNullable: true);
                break;
            case { Check: { } check }:
                json.Name("Check"u8);
                RecordJson.WriteCheck(json, check, tagsNullable: true);
                break;
            default:
                throw new System.Diagnostics.UnreachableException();
        }

        json.EndObject();
    }

    private static void WriteErrors(GoJsonWriter json, IReadOnlyList<TxnError> errors)
    {
        if (errors.Count == 0)
        {
            json.Null();
            return;
        }

        json.BeginArray();
        foreach (TxnError error in errors)
        {
            json.BeginObject();
            json.Name("OpIndex"u8);
            json.Number(error.OpIndex);
            json.Name("What"u8);
            json.String(error.What);
            json.EndObject();
        }

        json.EndArray();
    }

    internal static ApiResponse Unreadable(string reason) => ApiResponse.Text(400, "Failed to parse body: " + reason);

    internal static ApiResponse TooLarge(long? bytes, long bytesMax) => ApiResponse.Text(413, string.Create(
        CultureInfo.InvariantCulture,
        $"Request body{(bytes is { } announced ? $"({announced} bytes)" : string.Empty)} too large, max size: {bytesMax} bytes. See https://www.consul.io/docs/agent/options.html#txn_max_req_len."));
}
