using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Consul.Fast.Architecture.Tests;

/// <summary>A shell command with interpolated values is built by <c>ShellText.Command</c>, or in the web UI by the <c>shell</c> tag.</summary>
public sealed partial class ShellQuotingTests
{
    [Fact]
    public void Commands_in_the_binary_are_quoted() => Offences.None(
        from file in Repository.Sources
        where file.Project.Length > 0
        from node in FindUnquoted(file)
        select file.At(node, "a shell command with unquoted values: use ShellText.Command"));

    [Fact]
    public void Commands_in_the_web_ui_are_quoted() => Offences.None(
        from path in Repository.Files("*.js")
        where path.StartsWith("src/Daemon/Ui/", StringComparison.Ordinal)
        from match in UntaggedTemplate().Matches(Repository.Read(path))
        select $"{path}: {match.Value} needs the shell tag");

    [Theory]
    [InlineData("$\"consul-fast force-leave {name}\"", 1)]
    [InlineData("ShellText.Command($\"consul-fast force-leave {name}\")", 0)]
    public void Unquoted_command_is_found(string expression, int expected) =>
        Assert.Equal(expected, FindUnquoted(SourceFile.Create("src/Daemon/X.cs", $"class C {{ string M() => {expression}; }}")).Count());

    private static IEnumerable<SyntaxNode> FindUnquoted(SourceFile file) =>
        from text in file.Tree.DescendantNodes().OfType<InterpolatedStringExpressionSyntax>()
        where CommandStart().IsMatch(text.Contents.ToString())
        where (text.Parent?.Parent?.Parent as InvocationExpressionSyntax)?.Expression.ToString() != "ShellText.Command"
        select text;

    [GeneratedRegex("^(consul-fast|curl|systemctl) [a-z-]")]
    private static partial Regex CommandStart();

    [GeneratedRegex(@"(?<!shell)`(consul|consul-fast|curl) [a-z-][^`]*\$\{")]
    private static partial Regex UntaggedTemplate();
}
