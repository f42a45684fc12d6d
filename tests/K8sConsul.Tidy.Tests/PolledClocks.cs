using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace K8sConsul.Tidy.Tests;

/// <summary>Finds the places where a fake clock advances in a polling loop, directly or through other methods. It compares names.</summary>
internal static class PolledClocks
{
    private static readonly string[] _clockMethods = ["Advance", "AdvanceWhenArmedAsync", "AdvanceThroughTimersAsync", "SetUtcNow"];
    private static readonly string[] _realPauses = ["Task.Delay", "Task.Yield", "Thread.Sleep", "Thread.Yield", "Thread.SpinWait"];

    /// <param name="project">The files of one project, whose fixtures may advance a clock for each other.</param>
    public static IEnumerable<SourcePlace> Find(IReadOnlyList<TestSource> project)
    {
        (TypeDeclarationSyntax Type, string Name)[] shared =
        [
            .. from source in project
               where Mentions(source, _clockMethods)
               let advancing = AdvancingNames(source, _clockMethods)
               from method in source.Root.DescendantNodes().OfType<MethodDeclarationSyntax>()
               where advancing.Contains(method.Identifier.Text) && !Has(method, "private") && method.AttributeLists.Count == 0
               select ((TypeDeclarationSyntax)method.Parent!, method.Identifier.Text),
        ];

        return
            from source in project
            let known = _clockMethods.Concat(shared.Where(it => MayCall(source, it.Type)).Select(it => it.Name)).ToArray()
            where Mentions(source, known)
            from call in AdvancingNames(source, known).SelectMany(source.UsesOf)
            where IsPolled(call)
            select source.PlaceAt(call.SpanStart);
    }

    private static bool Mentions(TestSource source, string[] names) =>
        Array.Exists(names, name => source.Text.Contains(name, StringComparison.Ordinal));

    private static bool Has(MemberDeclarationSyntax member, string modifier) => member.Modifiers.Any(token => token.Text == modifier);

    /// <summary>A test can inherit from an abstract class without naming it.</summary>
    private static bool MayCall(TestSource source, TypeDeclarationSyntax type) =>
        Has(type, "abstract") || Mentions(source, [type.Identifier.Text]);

    /// <returns>The known names, and those of the file's methods and local functions that lead to one of them.</returns>
    private static HashSet<string> AdvancingNames(TestSource source, string[] known)
    {
        HashSet<string> names = [.. known];
        int count;
        do
        {
            count = names.Count;
            SyntaxNode[] callers = [.. names.SelectMany(source.UsesOf).SelectMany(call => call.Ancestors())];
            names.UnionWith(callers.Select(DeclaredName).OfType<string>());
        }
        while (names.Count > count);

        return names;
    }

    private static string? DeclaredName(SyntaxNode node) => node switch
    {
        MethodDeclarationSyntax method => method.Identifier.Text,
        LocalFunctionStatementSyntax function => function.Identifier.Text,
        _ => null,
    };

    private static bool IsPolled(SimpleNameSyntax call)
    {
        // An argument that is neither a method nor a lambda is evaluated once, before the polling begins.
        bool isDeferred = call.Parent is ArgumentSyntax or MemberAccessExpressionSyntax { Parent: ArgumentSyntax };
        foreach (SyntaxNode outer in call.Ancestors().TakeWhile(node => DeclaredName(node) is null))
        {
            isDeferred |= outer is AnonymousFunctionExpressionSyntax;
            bool isAsked = isDeferred && outer is ArgumentListSyntax { Parent: InvocationExpressionSyntax wait } && Polls(wait);
            if (isAsked || IsPollingLoop(outer))
            {
                return true;
            }
        }

        return false;
    }

    private static bool Polls(InvocationExpressionSyntax wait)
    {
        string name = wait.Expression.GetLastToken().Text.Replace("Async", "", StringComparison.Ordinal);
        return wait.Expression.GetFirstToken().Text is "Eventually"
            || name is "SkipPauses"
            || name.StartsWith("Until", StringComparison.Ordinal)
            || name.EndsWith("Until", StringComparison.Ordinal);
    }

    /// <summary>A loop that runs until a task has ended, or that pauses on the real clock outside its inner loops and lambdas.</summary>
    private static bool IsPollingLoop(SyntaxNode node)
    {
        if (!IsLoop(node))
        {
            return false;
        }

        ExpressionSyntax? condition = node switch
        {
            WhileStatementSyntax loop => loop.Condition,
            DoStatementSyntax loop => loop.Condition,
            ForStatementSyntax loop => loop.Condition,
            _ => null,
        };
        return condition?.ToString().Contains("IsCompleted", StringComparison.Ordinal) == true
            || node.DescendantNodes(inner => inner == node || !(IsLoop(inner) || inner is AnonymousFunctionExpressionSyntax))
                .OfType<InvocationExpressionSyntax>()
                .Any(call => _realPauses.Contains(call.Expression.ToString()));
    }

    private static bool IsLoop(SyntaxNode node) =>
        node is WhileStatementSyntax or DoStatementSyntax or ForStatementSyntax or CommonForEachStatementSyntax;
}
