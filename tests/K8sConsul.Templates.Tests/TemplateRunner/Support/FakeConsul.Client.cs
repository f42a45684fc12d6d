using K8sConsul.Contracts.Client;
using K8sConsul.TemplateRunner.Configuration;
using K8sConsul.TemplateRunner.Watching;

namespace K8sConsul.TemplateRunner.Tests;

/// <summary>The part that needs the template runner. The tests of the client library compile only the other part.</summary>
internal sealed partial class FakeConsul
{
    public ConsulClient Client() =>
        ConsulClients.TryCreate(new ConsulConfig { Address = Address }, out string error) ?? throw new InvalidOperationException(error);
}
