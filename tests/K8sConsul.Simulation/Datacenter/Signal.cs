namespace K8sConsul.Simulation.Datacenter;

/// <summary>Tells those who wait about the next change. It does not remember a change that nobody waited for.</summary>
internal sealed class Signal
{
    private List<Action> _waiting = [];

    /// <summary>Counts the changes, so that a loop can tell whether it has missed one while it did something else.</summary>
    public int Count { get; private set; }

    public void OnNext(Action wake) => _waiting.Add(wake);

    public void Set()
    {
        Count++;
        List<Action> woken = _waiting;
        _waiting = [];
        woken.ForEach(static wake => wake());
    }
}
