namespace K8sConsul.Cli.Tests;

public sealed class CommandTableTests
{
    private static readonly Terminal _nowhere = new(Stream.Null, Stream.Null, () => Stream.Null, _ => null, TimeProvider.System);

    [Fact]
    public void Every_listed_command_exists_and_every_command_is_listed()
    {
        string[] names = [.. CommandTable.Entries.Select(entry => entry.Key)];
        foreach (string name in names)
        {
            Assert.NotNull(CommandTable.Create(name, _nowhere));
            Assert.Equal(name.Contains(' '), CommandTable.HasSubcommand(name));
        }

        foreach (string first in names.Where(name => !name.Contains(' ')))
        {
            foreach (string second in names.SelectMany(name => name.Split(' ')).Distinct())
            {
                string name = $"{first} {second}";
                Assert.Equal(names.Contains(name), CommandTable.HasSubcommand(name));
                Assert.Equal(names.Contains(name), CommandTable.Create(name, _nowhere) is not null);
            }
        }
    }

    [Fact]
    public void Commands_are_listed_in_the_order_of_their_names()
    {
        string[] names = [.. CommandTable.Entries.Select(entry => entry.Key)];
        Assert.Equal(names.Order(StringComparer.Ordinal), names);
    }

    [Fact]
    public void Every_help_keeps_to_eighty_columns_and_has_no_blank_at_a_line_s_end()
    {
        foreach ((string name, _) in CommandTable.Entries)
        {
            foreach (string line in CommandTable.Create(name, _nowhere)!.Help.Split('\n'))
            {
                Assert.True(line.Length <= 80, $"{name}: {line}");
                Assert.Equal(line.TrimEnd(), line);
            }
        }
    }

    [Theory]
    [InlineData("", 127)]
    [InlineData("zz", 127)]
    [InlineData("-bogus", 127)]
    [InlineData("kv", 1)]
    public void Without_a_command_help_is_an_error(string arguments, int code)
    {
        using var error = new MemoryStream();
        var terminal = new Terminal(Stream.Null, error, () => Stream.Null, _ => null, TimeProvider.System);
        Assert.Equal(code, CommandLine.Run(arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries), terminal));
        Assert.StartsWith("Usage: consul ", System.Text.Encoding.UTF8.GetString(error.ToArray()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("membres", "There is no command \"membres\". Did you mean \"members\"?", 127)]
    [InlineData("service register x.json", "There is no command \"service\". Did you mean \"services\"?", 127)]
    [InlineData("list-peers", "There is no command \"list-peers\". Did you mean \"operator raft list-peers\"?", 127)]
    [InlineData("get a", "There is no command \"get\". Did you mean \"intention get\" or \"kv get\"?", 127)]
    [InlineData("kv gte a", "There is no command \"kv gte\". Did you mean \"kv get\"?", 1)]
    [InlineData("kv list a", "There is no command \"kv list\". Did you mean \"kv get -keys\"?", 1)]
    [InlineData("kv set a b", "There is no command \"kv set\". Did you mean \"kv put\"?", 1)]
    [InlineData("services list", "There is no command \"services list\". Did you mean \"catalog services\"?", 1)]
    [InlineData("operator list-peers", "There is no command \"operator list-peers\". Did you mean \"operator raft list-peers\"?", 1)]
    public void Words_that_name_no_command_are_explained(string arguments, string explanation, int code)
    {
        using var error = new MemoryStream();
        var terminal = new Terminal(Stream.Null, error, () => Stream.Null, _ => null, TimeProvider.System);
        Assert.Equal(code, CommandLine.Run(arguments.Split(' '), terminal));
        Assert.Equal(explanation + "\n", System.Text.Encoding.UTF8.GetString(error.ToArray()));
    }

    [Fact]
    public async Task A_word_that_is_like_no_subcommand_is_named_after_the_help()
    {
        string error = (await RawRun.OfAsync("unused", "snapshot frobnicate")).Error;
        Assert.StartsWith("Usage: consul snapshot", error, StringComparison.Ordinal);
        Assert.Contains("Hint: There is no command \"snapshot frobnicate\".", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_command_has_an_example() => Assert.Empty(
        from entry in CommandTable.Entries
        let command = CommandTable.Create(entry.Key, _nowhere)!
        where command is not CommandGroup && !command.Help.Contains("  $ ", StringComparison.Ordinal)
        select entry.Key);

    [Fact]
    public void The_program_s_help_lists_commands_in_columns()
    {
        string help = HelpText.OfProgram();
        Assert.StartsWith("Usage: consul [--version] [--help] <command> [<args>]\n\nAvailable commands are:\n", help, StringComparison.Ordinal);
        Assert.Contains("\n    kv              Read and write the key/value store\n", help, StringComparison.Ordinal);
        Assert.DoesNotContain("kv get", help, StringComparison.Ordinal);
        Assert.EndsWith("    watch           Run a program whenever a query's result changes\n", help, StringComparison.Ordinal);
    }
}
