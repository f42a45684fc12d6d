using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using K8sConsul.Cli.Commands.Proxy;

namespace K8sConsul.Cli.Tests.MeshCommands;

[CiTier]
public sealed class ProcessMemoryTests
{
    private readonly ProcessMemory _memory = new();

    [Fact]
    public Task What_malloc_has_handed_out_counts() => OwnProcess.RunAsync(() =>
    {
        // Its pages are never touched, so it takes only address space.
        const int Bytes = 1024 * 1024 * 1024;
        nint block = Marshal.AllocHGlobal(Bytes);
        try
        {
            Assert.InRange(_memory.Collect(), Bytes, long.MaxValue);
        }
        finally
        {
            Marshal.FreeHGlobal(block);
        }
    });

    [Fact]
    public Task Finalizers_have_run_before_the_memory_is_measured() => OwnProcess.RunAsync(() =>
    {
        var isReleased = new StrongBox<bool>();
        Abandon(isReleased);

        _memory.Collect();

        Assert.True(isReleased.Value);
    });

    [Fact]
    public Task A_check_follows_the_request_and_each_garbage_collection() => OwnProcess.RunAsync(async _ =>
    {
        var check = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _memory.RequestChecks(() => Volatile.Read(ref check).TrySetResult());
        await check.Task.InTimeAsync();

        for (int round = 0; round < 2; round++)
        {
            Volatile.Write(ref check, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            GC.Collect();
            await check.Task.InTimeAsync();
        }
    });

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Abandon(StrongBox<bool> isReleased) => GC.KeepAlive(new NativeObject(isReleased));

    private sealed class NativeObject(StrongBox<bool> isReleased) : SafeHandle(invalidHandleValue: 0, ownsHandle: true)
    {
        public override bool IsInvalid => false;

        protected override bool ReleaseHandle()
        {
            isReleased.Value = true;
            return true;
        }
    }
}
