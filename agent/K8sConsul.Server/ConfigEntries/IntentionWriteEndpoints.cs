using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Mesh.Reviews;
using K8sConsul.Server.Reading;

namespace K8sConsul.Server.ConfigEntries;

/// <summary>The writes of <c>/v1/connect/intentions</c>: by ID, and by source and destination.</summary>
internal sealed class IntentionWriteEndpoints(StateReader reader, ConfigEntryWriter writer, TimeProvider time)
{
    public async ValueTask<ApiResponse> CreateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Intention body = Parse(request);
        if (body.Id.Length > 0)
        {
            throw ApiRefusedException.Failed("ID must be empty when creating a new intention");
        }

        DateTimeOffset now = time.GetUtcNow();
        Intention intention = Validate(body with { Id = Uuid.Create(), CreatedAt = now, UpdatedAt = now });
        await EditAsync(request, edits => edits.Add(intention), cancellationToken).ConfigureAwait(false);
        return IdResponse(request, intention.Id).WithWarnings(WarningsOf(intention));
    }

    public async ValueTask<ApiResponse> UpdateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Intention intention = Validate(Parse(request) with { Id = IdOf(request), UpdatedAt = time.GetUtcNow() });
        await EditAsync(
            request,
            edits =>
            {
                Intention former = edits.RemoveById(intention.Id, "modify");
                edits.Add(intention with { Id = former.Id, CreatedAt = former.CreatedAt });
            },
            cancellationToken).ConfigureAwait(false);
        return IdResponse(request, intention.Id).WithWarnings(WarningsOf(intention));
    }

    public async ValueTask<ApiResponse> DeleteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = IdOf(request);
        await EditAsync(request, edits => edits.RemoveById(id, "delete"), cancellationToken).ConfigureAwait(false);
        return ApiResponse.Json(request, value: true);
    }

    public async ValueTask<ApiResponse> UpsertExactAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var key = IntentionKey.Of(request);
        Intention body = Parse(request);
        Intention intention = Validate(body with
        {
            Id = string.Empty,
            SourceName = key.Source,
            SourcePeer = key.Peer.Length > 0 ? key.Peer : body.SourcePeer,
            DestinationName = key.Destination,
            CreatedAt = null,
            UpdatedAt = null,
        });
        await EditAsync(request, edits => edits.Upsert(intention), cancellationToken).ConfigureAwait(false);
        return ApiResponse.Json(request, value: true).WithWarnings(WarningsOf(intention));
    }

    public async ValueTask<ApiResponse> DeleteExactAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var key = IntentionKey.Of(request);
        await EditAsync(request, edits => edits.Remove(key), cancellationToken).ConfigureAwait(false);
        return ApiResponse.Json(request, value: true);
    }

    private Task<bool> EditAsync(ApiRequest request, Action<IntentionEdits> edit, CancellationToken cancellationToken) => writer.EditAsync(
        state =>
        {
            var edits = new IntentionEdits(state, request.Authorizer);
            edit(edits);
            return edits.Changes;
        },
        cancellationToken);

    private IEnumerable<string> WarningsOf(Intention intention)
    {
        var entry = new ServiceIntentionsEntry { Name = intention.DestinationName, Sources = [intention.ToSource()] };
        return MeshResponses.TextsOf(EntryReview.Of(entry, reader.Current.ConfigEntryView().Normalization()));
    }

    private static Intention Parse(ApiRequest request)
    {
        try
        {
            object? tree = MeshJson.ParseTree(request.Body.Span);
            if (tree is IReadOnlyDictionary<string, object?> fields)
            {
                // Older clients always send these two, which never had an effect.
                tree = fields.Where(static pair => pair.Key is not ("DefaultAddr" or "DefaultPort")).ToDictionary(StringComparer.Ordinal);
            }

            return MeshTree.Decode<Intention>(tree, strict: true);
        }
        catch (MeshFormatException failure)
        {
            throw ApiRefusedException.BadRequest("Request decode failed: " + failure.Message);
        }
    }

    private static Intention Validate(Intention intention) =>
        intention.Validate() is { } error ? throw ApiRefusedException.Failed(error) : intention;

    private static string IdOf(ApiRequest request) => Uuid.Lookup(request.Argument) is { } error
        ? throw ApiRefusedException.Failed("Intention lookup failed: failed intention lookup: index error: " + error)
        : request.Argument;

    private static ApiResponse IdResponse(ApiRequest request, string id) => ApiResponse.Json(request, json =>
    {
        json.BeginObject();
        json.Name("ID"u8);
        json.String(id);
        json.EndObject();
    });
}
