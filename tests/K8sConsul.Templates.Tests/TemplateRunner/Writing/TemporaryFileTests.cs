using System.Diagnostics;
using K8sConsul.TemplateRunner.Configuration;
using K8sConsul.TemplateRunner.Writing;

namespace K8sConsul.TemplateRunner.Tests.Writing;

public sealed class TemporaryFileTests : IDisposable
{
    private const string Abandoned = ".a.conf.00112233445566778899aabbccddeeff.tmp";

    private readonly TempFolder _folder = new();
    private readonly List<string> _failures = [];

    public void Dispose()
    {
        _folder.Dispose();
    }

    [Fact]
    public void Nobody_else_reads_it_and_nothing_stays()
    {
        using (TemporaryFile made = TemporaryFile.Make(_folder.Path(""), "a.conf", "text"u8))
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(made.Path));
            Assert.Equal("text", File.ReadAllText(made.Path));
            Assert.Matches(@"/\.a\.conf\.[0-9a-f]{32}\.tmp$", made.Path);
        }

        Assert.Empty(Names());
    }

    [Fact]
    public void It_stays_where_it_was_moved()
    {
        using (TemporaryFile made = TemporaryFile.Make(_folder.Path(""), "a.conf", "text"u8))
        {
            made.MoveTo(_folder.Path("a.conf"));
        }

        Assert.Equal("text", _folder.Read("a.conf"));
        Assert.Equal(["a.conf"], Names());
    }

    /// <summary>A program that is open for writing cannot be run: a check, or a command that comes at once, would fail.</summary>
    [Fact]
    public void A_program_can_be_run_before_it_is_at_its_place()
    {
        using TemporaryFile made = TemporaryFile.Make(_folder.Path(""), "a.sh", "#!/bin/sh\nexit 7\n"u8);
        File.SetUnixFileMode(made.Path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        using Process run = Process.Start(made.Path);
        run.WaitForExit();
        Assert.Equal(7, run.ExitCode);
    }

    [Fact]
    public void Only_what_nobody_holds_is_removed()
    {
        using TemporaryFile held = TemporaryFile.Make(_folder.Path(""), "a.conf", "text"u8);
        string[] others = ["a.conf", ".a.conf.tmp", ".a.conf.0011.tmp", ".a.conf.00112233445566778899AABBCCDDEEFF.tmp", "x" + Abandoned, Abandoned + ".bak", ".a.conf"];
        foreach (string name in (string[])[.. others, Abandoned, Abandoned.Replace("a.conf", "b", StringComparison.Ordinal)])
        {
            _folder.Write(name, "x");
        }

        File.SetUnixFileMode(_folder.Path(Abandoned), UnixFileMode.UserRead);
        Assert.Equal(2, Remove(""));
        Assert.Equal([.. ((string[])[Path.GetFileName(held.Path), .. others]).Order(StringComparer.Ordinal)], Names());
        Assert.Equal(0, Remove(""));
        Assert.Empty(_failures);
    }

    /// <summary>Opening a pipe would wait for its writer: whoever may write in a folder could hold us up.</summary>
    [Fact]
    public void Pipes_and_links_under_such_a_name_are_let_alone()
    {
        using (Process make = Process.Start("mkfifo", [_folder.Path(Abandoned)]))
        {
            make.WaitForExit();
        }

        _folder.Write("kept", "x");
        File.CreateSymbolicLink(_folder.Path(Abandoned.Replace("a.conf", "b", StringComparison.Ordinal)), "kept");
        Assert.Equal(0, Remove(""));
        Assert.Equal(3, Names().Count());
        Assert.Empty(_failures);
    }

    [Fact]
    public void A_folder_that_is_not_there_has_nothing_and_one_that_cannot_be_read_is_told()
    {
        Assert.Equal(0, Remove("none"));
        Assert.Empty(_failures);
        Directory.CreateSymbolicLink(_folder.Path("circle"), "circle");
        Assert.Equal(0, Remove("circle"));
        Assert.Equal([$"{_folder.Path("circle")}: too many levels of symbolic links"], _failures);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_prepared_file_is_held_until_it_is_committed(bool inPlace)
    {
        var config = new TemplateConfig { Source = "s", Destination = _folder.Path("a.conf"), WriteInPlace = inPlace };
        using (PreparedFile prepared = new FileWriter(new Owners()).Prepare(config, "text")!)
        {
            string folder = Path.GetDirectoryName(prepared.CheckPath)!;
            Assert.Equal(inPlace ? OverwritingFile.CheckFolder.TrimEnd('/') : _folder.Path("").TrimEnd('/'), folder);
            Assert.Equal("text", File.ReadAllText(prepared.CheckPath));
            _ = TemporaryFile.RemoveAbandoned(folder, _failures.Add);
            Assert.True(File.Exists(prepared.CheckPath));
            prepared.Commit();
        }

        Assert.Equal(["a.conf"], Names());
    }

    private int Remove(string folder)
    {
        return TemporaryFile.RemoveAbandoned(_folder.Path(folder), _failures.Add);
    }

    private IEnumerable<string> Names()
    {
        return Directory.GetFiles(_folder.Path("")).Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal);
    }
}
