namespace K8sConsul.Proxy.Control;

/// <summary>
/// Notices that a watch has lost its token for good, so that a proxy whose intentions are frozen does not stay ready.
/// A token also fails, or cannot be renewed, while the servers are away. That must not count, so each refusal needs a leader.
/// </summary>
/// <param name="changed">Called after <see cref="IsLockedOut"/> has changed.</param>
internal sealed class LockoutDetector(AgentSession session, Action changed)
{
    /// <summary>Between two refusals, the session logs in again or reads the token's file again.</summary>
    private const int RefusalsMax = 3;

    private int _refusals;
    private volatile bool _isLockedOut;

    /// <summary>Only a success ends it.</summary>
    public bool IsLockedOut => _isLockedOut;

    public void ReportSuccess()
    {
        _refusals = 0;
        if (_isLockedOut)
        {
            _isLockedOut = false;
            changed();
        }
    }

    public async Task ReportRefusalAsync(string error, CancellationToken cancellationToken)
    {
        if (_isLockedOut)
        {
            return;
        }

        _refusals = await session.HasLeaderAsync(cancellationToken) ? _refusals + 1 : 0;
        if (_refusals >= RefusalsMax)
        {
            _isLockedOut = true;
            session.Runtime.Logger.LockedOut(error);
            changed();
        }
    }
}
