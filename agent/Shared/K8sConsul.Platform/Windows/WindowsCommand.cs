using System.Text;
using K8sConsul.Posix;

namespace K8sConsul.Windows;

/// <summary>The texts that start a program on Windows: its path, one command line, and one block of variables.</summary>
internal static class WindowsCommand
{
    private const string UsualExtensions = ".COM;.EXE;.BAT;.CMD";
    private const string SystemRoot = "SystemRoot";

    /// <summary><c>cmd.exe</c> acts on these in the arguments of a batch file, some of them even within quotes.</summary>
    private const string ShellLetters = "\"%!&|<>^\r\n";

    private const string Separators = " \t\n\"";
    private const string BatchSeparators = Separators + ",;=()";

    /// <summary>Without AutoRun commands, and with only the outer quotes of the command removed.</summary>
    private static readonly string[] _shellOptions = ["/d", "/s", "/c"];

    private static string Interpreter => Path.Combine(Environment.SystemDirectory, "cmd.exe");

    public static IReadOnlyList<string> Shell(string command) => [Interpreter, .. _shellOptions, command];

    /// <summary>As in Go, the extension may be left out, and a bare name is not looked for in the current folder.</summary>
    /// <returns>Null for a bare name that is not in PATH.</returns>
    public static string? LookUp(string program, Func<string, string?> variable, Func<string, bool> exists)
    {
        const StringSplitOptions Parts = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;
        string[] extensions = (variable("PATHEXT") is { Length: > 0 } listed ? listed : UsualExtensions).Split(';', Parts);
        IEnumerable<string> names = extensions.Select(extension => program + extension);
        if (Path.HasExtension(program))
        {
            names = names.Prepend(program);
        }

        if (program.AsSpan().ContainsAny(@"\/:"))
        {
            return names.FirstOrDefault(exists) ?? program;
        }

        return (variable("PATH") ?? string.Empty).Split(';', Parts)
            .SelectMany(folder => names.Select(name => $@"{folder.Trim('"').TrimEnd('\\')}\{name}"))
            .FirstOrDefault(exists);
    }

    /// <summary>The program to start, and the line that it splits into these arguments again.</summary>
    /// <param name="path">From <see cref="LookUp"/>.</param>
    /// <param name="arguments">Without the program.</param>
    /// <exception cref="SpawnException">An argument cannot be passed safely.</exception>
    public static (string Application, string Line) Compose(string path, IReadOnlyList<string> arguments)
    {
        // cmd.exe takes a slash for an option.
        path = path.Replace('/', '\\');
        if (IsBatchFile(path))
        {
            if (path.Contains('%', StringComparison.Ordinal) || arguments.Any(static text => text.AsSpan().ContainsAny(ShellLetters)))
            {
                throw new SpawnException($"fork/exec {path}: its path or an argument has a character that cmd.exe would interpret");
            }

            // Windows would start the interpreter itself, but with AutoRun commands and other rules for quotes.
            return (Interpreter, ShellLine(Interpreter, Line(path, arguments, BatchSeparators)));
        }

        bool isShell = arguments.Count > 0 && arguments.SkipLast(1).SequenceEqual(_shellOptions, StringComparer.Ordinal);
        return (path, isShell ? ShellLine(path, arguments[^1]) : Line(path, arguments, Separators));
    }

    /// <summary>Names ignore case, and the last wins. Many programs fail without <c>SystemRoot</c>, so it is always there.</summary>
    /// <param name="variables"><c>NAME=value</c>.</param>
    public static string Block(IEnumerable<string> variables, Func<string, string?> own)
    {
        var sorted = new SortedDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (string variable in variables.Prepend($"{SystemRoot}={own(SystemRoot)}").Where(static text => text.Length > 0))
        {
            // The variables for each drive's current folder begin with an equals sign.
            int equals = variable.IndexOf('=', 1);
            sorted[equals < 0 ? variable : variable[..equals]] = variable;
        }

        return string.Concat(sorted.Values.Select(static variable => variable + '\0')) + '\0';
    }

    /// <summary>Windows ignores dots and spaces at the end of a name.</summary>
    private static bool IsBatchFile(string path) => Path.GetExtension(path.TrimEnd('.', ' ')).ToUpperInvariant() is ".BAT" or ".CMD";

    private static string Line(string path, IReadOnlyList<string> arguments, string separators) =>
        string.Join(' ', arguments.Select(argument => Quoted(argument, separators)).Prepend($"\"{path}\""));

    private static string ShellLine(string shell, string command)
    {
        string line = command.Trim();
        if (line.Contains('\n', StringComparison.Ordinal))
        {
            throw new SpawnException($"fork/exec {shell}: cmd.exe would run only the first line of the command; use a batch file");
        }

        return $"\"{shell}\" {string.Join(' ', _shellOptions)} \"{line}\"";
    }

    /// <summary>Backslashes are literal, except before a quote, where each is doubled.</summary>
    private static string Quoted(string argument, string separators)
    {
        if (argument.Length > 0 && !argument.AsSpan().ContainsAny(separators))
        {
            return argument;
        }

        var text = new StringBuilder("\"");
        int backslashes = 0;
        foreach (char letter in argument)
        {
            if (letter == '"')
            {
                text.Append('\\', backslashes + 1);
            }

            backslashes = letter == '\\' ? backslashes + 1 : 0;
            text.Append(letter);
        }

        return text.Append('\\', backslashes).Append('"').ToString();
    }
}
