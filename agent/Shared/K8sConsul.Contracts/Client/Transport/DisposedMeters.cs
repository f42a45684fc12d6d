using System.Diagnostics.Metrics;

namespace K8sConsul.Contracts.Client.Transport;

/// <summary>Creates meters that are already disposed, so they neither publish nor keep their instruments.</summary>
internal sealed class DisposedMeters : IMeterFactory
{
    public Meter Create(MeterOptions options)
    {
        var meter = new Meter(options);
        meter.Dispose();
        return meter;
    }

    public void Dispose()
    {
    }
}
