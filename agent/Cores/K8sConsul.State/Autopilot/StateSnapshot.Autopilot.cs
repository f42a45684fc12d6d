using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    /// <summary>Null until a leader has written the first.</summary>
    public AutopilotRecord? Autopilot => _tables.Get(Schema.Autopilot, TableKey.Single);

    public void WatchAutopilot(WatchSet watches) => _ = _tables.Get(Schema.Autopilot, TableKey.Single, watches);
}
