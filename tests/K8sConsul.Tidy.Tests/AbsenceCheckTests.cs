using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>A check for absence must fail when its command fails, because a command that fails prints nothing too.</summary>
public sealed partial class AbsenceCheckTests
{
    [Fact]
    public void No_test_hides_the_exit_code_of_a_command()
    {
        string[] found =
        [
            .. from file in Repository.Files("*.cs", "tests")
               where Path.GetFileNameWithoutExtension(file) != nameof(AbsenceCheckTests)
               from line in File.ReadLines(file).Index()
               where HiddenExitCode().IsMatch(line.Item)
               select $"{Repository.Relative(file)}:{line.Index + 1}: {line.Item.Trim()}",
        ];
        Assert.True(found.Length == 0, $"Use ShellResult.Lacks, or assert the error that you expect:\n{string.Join('\n', found)}");
    }

    [Theory]
    [InlineData("""PrintsAsync("kubectl get pods -o name | wc -l", "^0\n$");""", true)]
    [InlineData("""PrintsAsync("consul members | grep -cw failed", "0");""", true)]
    [InlineData("""Assert.Equal("0", await RunAsync("ls | wc -l"));""", true)]
    [InlineData("""RunAsync("consul acl token list | grep web || true");""", true)]
    [InlineData("""RunAsync("curl -f $address || echo refused");""", true)]
    [InlineData("""PrintsAsync("consul members | grep -c alive", "3");""", false)]
    [InlineData("""RunAsync("curl -f $address || echo $?");""", false)]
    [InlineData("""LacksAsync("kubectl get pods -o name");""", false)]
    public void The_rule_finds_counts_of_zero_and_ignored_failures(string line, bool isFound) =>
        Assert.Equal(isFound, HiddenExitCode().IsMatch(line));

    [Theory]
    [CiTier]
    [InlineData("true", true)]
    [InlineData("echo other | sort", true)]
    [InlineData("echo token", false)]
    [InlineData("false", false)]
    [InlineData("no-such-program | sort", false)]
    [InlineData("false; echo other", false)]
    [InlineData("list=$(false | sort); echo $list", false)]
    [InlineData("for name in a b; do test $name = b; done", false)]
    public async Task Only_commands_that_all_succeed_prove_an_absence(string command, bool isAbsent)
    {
        Testbed.Program("bash");
        using var shell = new Shell(TestedProgram.Built);
        Assert.Equal(isAbsent, (await shell.RunStrictAsync(command)).Lacks("token"));
    }

    [Fact]
    [CiTier]
    public async Task A_strict_command_keeps_its_quotes_and_braces_and_a_failed_count_is_no_zero()
    {
        Testbed.Program("bash");
        using var shell = new Shell(TestedProgram.Built);
        Assert.Equal("$a  \\ it's {b,c}\n", (await shell.RunStrictAsync("""echo '$a  \' "it's" {b,c}""")).Output);
        Assert.True((await shell.RunStrictAsync("true | wc -l")).Prints("^0\n$"));
        Assert.False((await shell.RunStrictAsync("false | wc -l")).Prints("^0\n$"));
    }

    [GeneratedRegex("""\|\| (true\b|:|echo \w+[;"'])|^(?=.*(wc -l|grep -\w*c\w* ))(?=.*"\^?0(\\n)?\$?")""", RegexOptions.ExplicitCapture)]
    private static partial Regex HiddenExitCode();
}
