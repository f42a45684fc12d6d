using System.Text;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Completion;

/// <summary>Puts completion into the start files of the user's shells, and takes it out.</summary>
/// <param name="home">The user's folder.</param>
/// <param name="program">Path of this program.</param>
internal sealed class ShellSetup(string home, string program)
{
    private const string ZshFunctions = "autoload -U +X bashcompinit && bashcompinit";

    /// <summary>Bash reads one of them in a terminal of its own.</summary>
    private static readonly string[] _bashFiles = [".bashrc", ".bash_profile", ".bash_login", ".profile"];

    private string FishFolder => Path.Combine(home, ".config", "fish");

    private string FishFile => Path.Combine(FishFolder, "completions", "consul.fish");

    /// <returns>What went wrong; empty when all shells have it now.</returns>
    public string Install()
    {
        return ForEachShell("install", Add, () =>
        {
            if (File.Exists(FishFile))
            {
                return $"already installed at {FishFile}";
            }

            OwnerWritable.CreateDirectory(Path.GetDirectoryName(FishFile)!);
            OwnerWritable.WriteAllText(FishFile, $$"""

                function __complete_consul
                    set -lx COMP_LINE (commandline -cp)
                    test -z (commandline -ct)
                    and set COMP_LINE "$COMP_LINE "
                    {{program}}
                end
                complete -f -c consul -a "(__complete_consul)"

                """);
            return null;
        });
    }

    /// <inheritdoc cref="Install"/>
    public string Uninstall()
    {
        return ForEachShell("uninstall", Remove, () =>
        {
            if (!File.Exists(FishFile))
            {
                return $"does not installed in {FishFolder}";
            }

            File.Delete(FishFile);
            return null;
        });
    }

    /// <param name="verb">For the message when there is none.</param>
    /// <param name="change">Of a start file, by lines; returns what is wrong.</param>
    /// <param name="changeFish">Which has a file for each program.</param>
    private string ForEachShell(string verb, Func<string, string[], string?> change, Func<string?> changeFish)
    {
        List<Func<string?>> changes = [];
        if (_bashFiles.Select(name => Path.Combine(home, name)).FirstOrDefault(File.Exists) is { } bash)
        {
            changes.Add(() => change(bash, [$"complete -C {program} consul"]));
        }

        if (Path.Combine(home, ".zshrc") is var zsh && File.Exists(zsh))
        {
            changes.Add(() => change(zsh, [ZshFunctions, $"complete -o nospace -C {program} consul"]));
        }

        if (Directory.Exists(FishFolder))
        {
            changes.Add(changeFish);
        }

        string[] mistakes = [.. changes.Select(Try).OfType<string>()];
        return changes.Count == 0 ? $"Did not find any shells to {verb}"
            : mistakes.Length == 0 ? string.Empty
            : GoMultiError.Text(mistakes);
    }

    private static string? Try(Func<string?> change)
    {
        try
        {
            return change();
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            return failure.Message;
        }
    }

    /// <summary>The last of the lines is the one that tells whether the program is installed; those before it may be there for another.</summary>
    private static string? Add(string file, string[] lines)
    {
        string text = Read(file);
        string[] present = text.Split('\n');
        if (present.Contains(lines[^1], StringComparer.Ordinal))
        {
            return $"already installed in {file}";
        }

        string separator = text.Length == 0 || text.EndsWith('\n') ? string.Empty : "\n";
        Write(file, text + separator + string.Concat(lines.Where(line => !present.Contains(line, StringComparer.Ordinal)).Select(static line => line + "\n")));
        return null;
    }

    /// <summary>Other programs may need the lines before the last.</summary>
    private static string? Remove(string file, string[] lines)
    {
        string[] present = Read(file).Split('\n');
        if (!present.Contains(lines[^1], StringComparer.Ordinal))
        {
            return $"does not installed in {file}";
        }

        Write(file, string.Join('\n', present.Where(line => line != lines[^1])));
        return null;
    }

    // Byte by byte, whatever the file's encoding is; and in its place, for it may be a link.
    private static string Read(string file) => File.ReadAllText(file, Encoding.Latin1);

    private static void Write(string file, string text) => File.WriteAllText(file, text, Encoding.Latin1);
}
