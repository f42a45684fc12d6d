using K8sConsul.Api.Memory;
using K8sConsul.Clustering.Serving;

namespace K8sConsul.Api;

public delegate ValueTask<ApiResponse> ApiHandler(ApiRequest request, CancellationToken cancellationToken);

/// <summary>One HTTP method of a route: which agent handles it, what the caller's token must grant, and the handler.</summary>
public sealed record ApiOperation(string Method, ApiScope Scope, Permission Permission, ApiHandler Handler)
{
    /// <summary>
    /// Says what is wrong with <see cref="ApiRequest.Argument"/>, or returns null. The HTTP port calls it before it reads the body, and
    /// responds with status 400.
    /// </summary>
    public Func<string, string?>? ValidateArgument { get; init; }

    /// <summary>
    /// The query parameters of this operation, beside those that all requests or all reads have. Any other one is refused, so that a later
    /// release can add parameters safely. Null for an operation that ignores unknown parameters, as Consul's do.
    /// </summary>
    public IReadOnlyList<string>? Parameters { get; init; }

    /// <summary>Whether the response depends on the caller's token. An open operation whose handler consults it must say so.</summary>
    public bool UsesToken { get; init; } = Permission != Permission.Open;

    /// <summary>Whether a request only reads, although its method and the scope are those of a write. Null if none does.</summary>
    public Predicate<ApiRequest>? OnlyReads { get; init; }

    /// <summary>Null if the need follows from the scope, as it does for nearly every operation.</summary>
    private Func<ApiRequest, Need>? DeclaredNeed { get; init; }

    /// <summary>Requests from which tests generate others. A write that needs a body or a stored record must have one.</summary>
    public IReadOnlyList<RequestExample> Examples { get; private init; } = [];

    /// <summary>Why tests generate no requests for this write; null if they do.</summary>
    public string? ReasonForNoExamples { get; private init; }

    /// <summary>Declares a need that does not follow from the scope.</summary>
    public ApiOperation Needing(Need need) => Needing(_ => need);

    /// <inheritdoc cref="Needing(Need)"/>
    public ApiOperation Needing(Func<ApiRequest, Need> need) => this with { DeclaredNeed = need };

    /// <summary>Returns what a request needs of the server that handles it.</summary>
    /// <exception cref="ApiRefusedException">400: a parameter of a read is invalid.</exception>
    public Need NeedOf(ApiRequest request) => DeclaredNeed?.Invoke(request) ?? Scope switch
    {
        ApiScope.Read => ReadOptions.Parse(request).NeedOf(request.MayBlock),
        ApiScope.Leader => Need.Leader,
        ApiScope.Server when UsesToken => Need.AnyServer,
        _ => Need.Nothing,
    };

    /// <summary>Whether the request can change anything, in the servers' data or at an agent.</summary>
    public bool IsWrite(ApiRequest request) => Method != "GET" && Scope != ApiScope.Read && OnlyReads?.Invoke(request) != true;

    public ApiOperation WithExamples(RequestExample[] examples) => this with { Examples = examples };

    public ApiOperation WithoutExamples(string reason) => this with { ReasonForNoExamples = reason };

    /// <summary>Declares that the operation proposes no command, although its method is that of a write.</summary>
    public ApiOperation StoringNothing() => WithoutExamples("it proposes no command");

    /// <summary>Declares that the operation is a read, which has the method of a write only because it takes a body.</summary>
    public ApiOperation AsRead() => StoringNothing() with { OnlyReads = static _ => true };

    /// <summary>Checks the permission and runs the handler. <see cref="ApiRequest.Authorizer"/> must already be set.</summary>
    /// <exception cref="ApiRefusedException">403: the token does not grant the permission. 429, 503: the body lacks memory.</exception>
    public ValueTask<ApiResponse> RunAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Permission.Demand(request);
        if (Parameters is not null)
        {
            ParameterRule.Demand(request, Parameters);
        }

        return request.Memory is { } memory && DecodedSize.MayBeLarge(request)
            ? RunAdmittedAsync(request, memory, cancellationToken)
            : RunHandlerAsync(request, cancellationToken);
    }

    private async ValueTask<ApiResponse> RunAdmittedAsync(ApiRequest request, RequestMemory memory, CancellationToken cancellationToken)
    {
        using MemoryLease? lease = await memory.AdmitDecodingAsync(request.Body, cancellationToken).ConfigureAwait(false);
        return await RunHandlerAsync(request, cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<ApiResponse> RunHandlerAsync(ApiRequest request, CancellationToken cancellationToken) =>
        Permission.IsCheckedByHandler ? RunCheckedAsync(request, cancellationToken) : Handler(request, cancellationToken);

    /// <summary>
    /// Runs a handler that must check the permission itself, and throws if it succeeds without doing so. This also applies with ACLs
    /// disabled, so that any test of a handler finds a forgotten check.
    /// </summary>
    private ValueTask<ApiResponse> RunCheckedAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        request.IsPermissionCheckDue = true;
        ValueTask<ApiResponse> handling = Handler(request, cancellationToken);

        // Most handlers check before they wait. Their requests need no further async frame, which costs 1,400 instructions if it waits.
        return request.IsPermissionCheckDue ? DemandCheckAsync(request, handling) : handling;
    }

    private async ValueTask<ApiResponse> DemandCheckAsync(ApiRequest request, ValueTask<ApiResponse> handling)
    {
        ApiResponse response = await handling.ConfigureAwait(false);
        if (!request.IsPermissionCheckDue || response.Status >= 400)
        {
            return response;
        }

        response.Dispose();
        throw new InvalidOperationException($"the handler of {Method} {request.Path} did not check {Permission.Text}");
    }
}
