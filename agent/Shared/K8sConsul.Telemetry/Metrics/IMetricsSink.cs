namespace K8sConsul.Metrics;

/// <summary>Receives every observation, on the thread that records it. It must neither block nor throw.</summary>
public interface IMetricsSink
{
    void Observed(Instrument instrument, float value);
}
