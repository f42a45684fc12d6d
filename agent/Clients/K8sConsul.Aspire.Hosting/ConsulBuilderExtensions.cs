using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Adds Consul to an Aspire application.</summary>
public static class ConsulBuilderExtensions
{
    /// <summary>Runs a development agent on free ports of the loopback address. It is healthy once it can answer queries.</summary>
    /// <remarks>The agent serves neither DNS nor gRPC, and is left out when the application is published.</remarks>
    /// <param name="builder">The application.</param>
    /// <param name="name">The name of the resource.</param>
    /// <param name="port">The port of the HTTP API and the web UI. Default: a free port.</param>
    /// <param name="command">The program: a name on the <c>PATH</c>, or a path, which may be relative to the AppHost's folder.</param>
    /// <returns>The builder of the new resource.</returns>
    /// <exception cref="ArgumentException">The name or the command is empty.</exception>
    public static IResourceBuilder<ConsulResource> AddConsul(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null, string command = "consul")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentException.ThrowIfNullOrWhiteSpace(command);
        bool isPath = Path.GetDirectoryName(command) is { Length: > 0 };
        string program = isPath ? Path.GetFullPath(command, builder.AppHostDirectory) : command;

        return builder.AddResource(new ConsulResource(name, program, builder.AppHostDirectory))
            .WithArgs("agent", "-dev", "-log-level=info", "-dns-port=-1", "-grpc-port=-1", "-serf-wan-port=-1")
            .WithHttpEndpoint(port, name: ConsulResource.HttpEndpointName)
            .WithPortFlag("-http-port", ConsulResource.HttpEndpointName)
            .WithInternalPort("server")
            .WithInternalPort("serf-lan")
            .WithUrlForEndpoint(ConsulResource.HttpEndpointName, static link =>
            {
                link.Url = "/ui/";
                link.DisplayText = "Consul UI";
            })

            // This read needs a leader, whereas /v1/status/leader also succeeds without one.
            .WithHttpHealthCheck("/v1/catalog/nodes", endpointName: ConsulResource.HttpEndpointName)
            .ExcludeFromManifest();
    }

    /// <summary>
    /// Gives a resource the agent's address in <c>CONSUL_HTTP_ADDR</c>, which K8sConsul.Extensions and the command line read.
    /// </summary>
    /// <remarks>A published application has no development agent, so its environment must provide that variable.</remarks>
    /// <typeparam name="TDestination">The type of the resource that uses Consul.</typeparam>
    /// <param name="builder">The resource that uses Consul.</param>
    /// <param name="source">The agent.</param>
    /// <returns><paramref name="builder"/>.</returns>
    public static IResourceBuilder<TDestination> WithReference<TDestination>(
        this IResourceBuilder<TDestination> builder, IResourceBuilder<ConsulResource> source)
        where TDestination : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(source);
        if (builder.ApplicationBuilder.ExecutionContext.IsPublishMode)
        {
            return builder;
        }

        // Resources inherit the developer's environment, which may turn on TLS for another agent.
        return builder.WithEnvironment("CONSUL_HTTP_ADDR", source.Resource.PrimaryEndpoint).WithEnvironment("CONSUL_HTTP_SSL", "false");
    }

    /// <summary>A port that the agent must have although nobody calls it. Its default would collide with that of a second agent.</summary>
    private static IResourceBuilder<ConsulResource> WithInternalPort(this IResourceBuilder<ConsulResource> builder, string name) => builder
        .WithEndpoint(name: name, scheme: "tcp")
        .WithPortFlag($"-{name}-port", name)
        .WithUrlForEndpoint(name, static link => link.DisplayLocation = UrlDisplayLocation.DetailsOnly);

    private static IResourceBuilder<ConsulResource> WithPortFlag(
        this IResourceBuilder<ConsulResource> builder, string flag, string endpointName) =>
        builder.WithArgs(flag, builder.GetEndpoint(endpointName).Property(EndpointProperty.TargetPort));
}
