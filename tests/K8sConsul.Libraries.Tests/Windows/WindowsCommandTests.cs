using K8sConsul.Posix;

namespace K8sConsul.Windows.Tests;

public sealed class WindowsCommandTests
{
    [Theory]
    [InlineData(@"a\b\", @"a\b\")]
    [InlineData("", "\"\"")]
    [InlineData(@"a\ b\", @"""a\ b\\""")]
    [InlineData("a\"b", @"""a\""b""")]
    [InlineData(@"a\\""", @"""a\\\\\""""")]
    [InlineData("a&b", "a&b")]
    public void An_argument_is_quoted_for_the_C_runtime(string argument, string expected) =>
        Assert.Equal($@"""C:\a b\p.exe"" {expected}", WindowsCommand.Compose("C:/a b/p.exe", [argument]).Line);

    [Fact]
    public void A_command_reaches_the_shell_as_it_was_written() => Assert.Equal(
        @"""cmd.exe"" /d /s /c """"a b"" ""c\"" & d""", WindowsCommand.Compose("cmd.exe", ["/d", "/s", "/c", @"""a b"" ""c\"" & d"]).Line);

    [Fact]
    public void A_command_of_several_lines_is_refused_because_the_shell_would_run_only_the_first()
    {
        Assert.Throws<SpawnException>(() => WindowsCommand.Compose("cmd.exe", ["/d", "/s", "/c", "a\r\nb"]));
        Assert.EndsWith("/c \"a\"", WindowsCommand.Compose("cmd.exe", ["/d", "/s", "/c", "a\r\n"]).Line);
    }

    [Fact]
    public void A_batch_file_gets_each_argument_as_one()
    {
        (string application, string line) = WindowsCommand.Compose("C:/a b/p.cmd", ["a=b", "c,d", "e f", "g", ""]);

        Assert.Equal("cmd.exe", Path.GetFileName(application));
        Assert.EndsWith("""/d /s /c ""C:\a b\p.cmd" "a=b" "c,d" "e f" g """ + "\"\"\"", line);
    }

    [Theory]
    [InlineData("p.bat", "a&b")]
    [InlineData("p.CMD", "%PATH%")]
    [InlineData("p.cmd. ", "a\"b")]
    [InlineData("p.cmd", "a\nb")]
    [InlineData("%TEMP%.cmd", "a")]
    public void Data_cannot_become_a_command_of_a_batch_file(string program, string argument)
    {
        Assert.Throws<SpawnException>(() => WindowsCommand.Compose(program, [argument]));
        Assert.Throws<SpawnException>(() => WindowsCommand.Compose(program, ["/d", "/s", "/c", argument]));
    }

    [Theory]
    [InlineData("p", @"C:\one\p.CMD")]
    [InlineData("p.exe", @"C:\t w o\p.exe")]
    [InlineData("here", null)]
    [InlineData("./here", "./here.EXE")]
    [InlineData(@"C:\absent", @"C:\absent")]
    public void A_program_is_found_by_PATH_and_PATHEXT(string program, string? expected)
    {
        var variables = new Dictionary<string, string> { ["PATH"] = @";C:\one\;""C:\t w o""" };
        string[] files = [@"C:\one\p", @"C:\one\p.cmd", @"C:\t w o\p.exe", "here.exe", "./here.exe"];
        Assert.Equal(expected, WindowsCommand.LookUp(program, name => variables.GetValueOrDefault(name), Exists));

        bool Exists(string path) => files.Contains(path, StringComparer.OrdinalIgnoreCase);
    }

    [Fact]
    public void Variables_are_sorted_and_unique_and_include_the_system_root() => Assert.Equal(
        "=C:=C:\\\0a=1\0PATH=new\0SystemRoot=root\0\0", WindowsCommand.Block(["Path=old", "a=1", "=C:=C:\\", "PATH=new"], _ => "root"));
}
