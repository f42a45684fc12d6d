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
        Assert.Equal($@"""C:\a b\p.exe"" {expected}", WindowsCommand.Line("C:/a b/p.exe", [argument]));

    [Fact]
    public void A_command_reaches_the_shell_as_it_was_written() => Assert.Equal(
        @"""cmd.exe"" /d /s /c """"a b"" ""c\"" & d""", WindowsCommand.Line("cmd.exe", ["/d", "/s", "/c", @"""a b"" ""c\"" & d"]));

    [Theory]
    [InlineData("p.bat", "a&b")]
    [InlineData("p.CMD", "%PATH%")]
    [InlineData("p.cmd. ", "a\"b")]
    [InlineData("p.cmd", "a\nb")]
    public void Data_cannot_become_a_command_of_a_batch_file(string program, string argument)
    {
        Assert.Throws<SpawnException>(() => WindowsCommand.Line(program, [argument]));
        Assert.Throws<SpawnException>(() => WindowsCommand.Line(program, ["/d", "/s", "/c", argument]));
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
