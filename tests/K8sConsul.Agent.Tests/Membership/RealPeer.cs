namespace K8sConsul.Agent.Tests.Membership;

/// <summary>A process of HashiCorp's that we must get along with. Killed when the test ends, whatever happened.</summary>
internal abstract class RealPeer(string program, IEnumerable<string> arguments) : IAsyncDisposable
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(90);

    private readonly BackgroundProcess _process = new(program, arguments);

    public string Log => string.Join('\n', _process.Log.Split('\n').TakeLast(60));

    public bool HasLogged(string text) => _process.Log.Contains(text);

    public Task UntilAsync(Func<Task<bool>> condition, string what) => Eventually.TrueAsync(what, condition, () => Log, _timeout);

    public Task KillAsync() => _process.KillAsync();

    public virtual ValueTask DisposeAsync() => _process.DisposeAsync();

    protected static async Task<(int ExitCode, string Output)> RunAsync(string program, IEnumerable<string> arguments)
    {
        await using var command = new BackgroundProcess(program, arguments);
        return (await command.WaitForExitAsync(), command.Log);
    }
}
