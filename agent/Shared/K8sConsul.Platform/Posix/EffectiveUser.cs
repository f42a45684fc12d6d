using System.Runtime.InteropServices;

namespace K8sConsul.Posix;

/// <summary>Gives a process of root only the rights of another user and one group, until it is disposed.</summary>
/// <remarks>
/// It applies to all threads, so only a command that does one thing at a time can use it. The real user stays root, which keeps the other
/// user from signalling or tracing the process.
/// </remarks>
public sealed partial class EffectiveUser : IDisposable
{
    private const int Root = 0;

    private readonly int _formerGroup = GetGroup();
    private readonly int[] _formerGroups = new int[GetGroups(0, [])];

    private EffectiveUser()
    {
        Check(GetGroups(_formerGroups.Length, _formerGroups));
    }

    /// <exception cref="IOException">The process is not root, or lacks the capabilities to change its user and its groups.</exception>
    public static EffectiveUser Become(int user, int group)
    {
        var change = new EffectiveUser();
        Check(SetGroups(0, []));
        Check(SetGroup(group));
        Check(SetUser(user));
        return change;
    }

    public void Dispose()
    {
        Check(SetUser(Root));
        Check(SetGroup(_formerGroup));
        Check(SetGroups((nuint)_formerGroups.Length, _formerGroups));
    }

    private static void Check(int result)
    {
        if (result < 0)
        {
            string reason = Marshal.GetLastPInvokeErrorMessage();
            throw new IOException($"Cannot change the user of this process: {reason}");
        }
    }

    [LibraryImport("libc", EntryPoint = "getegid")]
    private static partial int GetGroup();

    [LibraryImport("libc", EntryPoint = "getgroups", SetLastError = true)]
    private static partial int GetGroups(int count, [Out] int[] groups);

    [LibraryImport("libc", EntryPoint = "seteuid", SetLastError = true)]
    private static partial int SetUser(int user);

    [LibraryImport("libc", EntryPoint = "setegid", SetLastError = true)]
    private static partial int SetGroup(int group);

    [LibraryImport("libc", EntryPoint = "setgroups", SetLastError = true)]
    private static partial int SetGroups(nuint count, [In] int[] groups);
}
