using System.Text;
using K8sConsul.Windows;

namespace K8sConsul.Posix;

/// <summary>Standard output and standard error, through the runtime's console.</summary>
public static class ConsoleOutput
{
    /// <summary>Whether standard output is a terminal that interprets escape sequences. A console of Windows is asked to.</summary>
    public static bool IsTerminal() => !Console.IsOutputRedirected && (!OperatingSystem.IsWindows() || TryEnableEscapes());

    /// <param name="descriptor">1 for output, 2 for errors.</param>
    /// <returns>A stream for UTF-8. A file or a pipe gets the bytes unchanged.</returns>
    public static Stream Open(int descriptor)
    {
        if (OperatingSystem.IsWindows() && descriptor == 2 && WindowsService.Errors is { } errors)
        {
            return errors;
        }

        if (!OperatingSystem.IsWindows() || (descriptor == 1 ? Console.IsOutputRedirected : Console.IsErrorRedirected))
        {
            return OpenBytes(descriptor);
        }

        // A console reads bytes in its code page. UTF-16 avoids that without changing the page for the shell that runs after us.
        Console.OutputEncoding = Encoding.Unicode;
        return Stream.Synchronized(Encoding.CreateTranscodingStream(OpenBytes(descriptor), Encoding.Unicode, Encoding.UTF8));
    }

    private static Stream OpenBytes(int descriptor) => descriptor == 1 ? Console.OpenStandardOutput() : Console.OpenStandardError();

    private static bool TryEnableEscapes()
    {
        nint console = Kernel32.GetStdHandle(Kernel32.StandardOutput);
        return Kernel32.GetConsoleMode(console, out uint mode) && Kernel32.SetConsoleMode(console, mode | Kernel32.VirtualTerminal);
    }
}
