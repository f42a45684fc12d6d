namespace Aspire.Hosting.ApplicationModel;

/// <summary>A Consul development agent: one server that keeps its data in memory, without ACLs or TLS.</summary>
/// <param name="name">The name of the resource.</param>
/// <param name="command">The <c>consul</c> program.</param>
/// <param name="workingDirectory">The folder in which the agent runs.</param>
public sealed class ConsulResource([ResourceName] string name, string command, string workingDirectory)
    : ExecutableResource(name, command, workingDirectory)
{
    internal const string HttpEndpointName = "http";

    /// <summary>The endpoint of the HTTP API and the web UI.</summary>
    public EndpointReference PrimaryEndpoint => field ??= new EndpointReference(this, HttpEndpointName);
}
