using K8sConsul.Agent.Local;
using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;
using static K8sConsul.Agent.Tests.Local.Define;

namespace K8sConsul.Agent.Tests.Local;

public sealed class RegistrationMeterTests : IDisposable
{
    /// <summary>It takes 200 kB.</summary>
    private static readonly string _text = new('x', 100_000);

    private readonly LocalState _state = new(new LocalStateOptions("n1", TimeSpan.Zero), new ManualTime(), static max => max);
    private readonly RegistrationMeter _meter = new();

    public void Dispose() => _state.Dispose();

    [Fact]
    public void Every_large_part_counts_once_until_it_is_deregistered()
    {
        ServiceRecord record = Record("web") with
        {
            Tags = [_text],
            Address = _text,
            Proxy = new ProxyRecord { DestinationServiceName = _text },
        };
        LocalCheck check = Check("c", "web") with { Definition = new CheckDefinitionRecord { Body = _text }, Token = _text };
        _state.PutService(Service(record), [check]);
        Assert.InRange(_meter.Measure(_state.Current), 1_000_000, 1_010_000);

        _state.UpdateCheck("c", CheckStatus.Warning, _text);
        Assert.InRange(_meter.Measure(_state.Current), 1_200_000, 1_210_000);

        _state.RemoveService("web");
        Assert.Equal(0, _meter.Measure(_state.Current));
    }
}
