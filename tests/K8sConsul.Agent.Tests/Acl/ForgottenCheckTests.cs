using K8sConsul.Acl;
using K8sConsul.Api;

namespace K8sConsul.Agent.Tests.Acl;

public sealed class ForgottenCheckTests
{
    [Fact]
    public async Task No_cluster_endpoint_that_needs_a_permission_succeeds_with_a_handler_that_checks_nothing()
    {
        foreach ((ApiRoute route, ApiOperation operation) in PermissionTests.Operations())
        {
            if (operation.Permission == Permission.Open || route.Path.StartsWith("/v1/agent/", StringComparison.Ordinal))
            {
                continue; // The sample routes of the agent have no node name.
            }

            ApiOperation careless = operation with { Handler = static (_, _) => new(ApiResponse.Empty()) };
            var request = new ApiRequest
            {
                Method = operation.Method,
                Path = route.Path,
                Source = new("n1", "dc1", ""),
                Authorizer = new Authorizer([], allowsByDefault: false, "t"),
            };

            Exception? failure = await Record.ExceptionAsync(async () => await careless.RunAsync(request, default));

            Assert.Matches("lacks permission|did not check", failure?.Message ?? $"{operation.Method} {route.Path} succeeded");
        }
    }
}
