namespace K8sConsul.Controllers.Tests.Support;

/// <summary>Makes a backoff return its full delays.</summary>
internal sealed class NoJitter : Random
{
    public override double NextDouble() => 0;
}
