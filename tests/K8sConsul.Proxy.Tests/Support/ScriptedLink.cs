using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests.Support;

/// <summary>A link that reads and writes the test's stream in place of its carrier's socket.</summary>
internal sealed class ScriptedLink(Link carrier, Stream stream) : Link(carrier, stream);
