namespace K8sConsul.Api;

public delegate ValueTask<ApiResponse> ApiHandler(ApiRequest request, CancellationToken cancellationToken);

/// <summary>One method of an endpoint: who answers it, what the caller's token must grant, and how.</summary>
public sealed record ApiOperation(string Method, ApiScope Scope, Permission Permission, ApiHandler Handler)
{
    /// <summary>Handles a call whose <see cref="ApiRequest.Authorizer"/> is known, if it is allowed.</summary>
    /// <exception cref="ApiRefusedException">403: it is not.</exception>
    public ValueTask<ApiResponse> RunAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Permission.Demand(request);
        return Permission.IsCheckedByHandler ? RunCheckedAsync(request, cancellationToken) : Handler(request, cancellationToken);
    }

    /// <summary>Also applies with ACLs disabled, so that any test of a handler finds a forgotten check.</summary>
    private async ValueTask<ApiResponse> RunCheckedAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        request.IsPermissionCheckDue = true;
        ApiResponse response = await Handler(request, cancellationToken).ConfigureAwait(false);
        if (!request.IsPermissionCheckDue || response.Status >= 400)
        {
            return response;
        }

        response.Dispose();
        throw new InvalidOperationException($"the handler of {Method} {request.Path} did not check {Permission.Text}");
    }
}
