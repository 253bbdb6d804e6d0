namespace Consul.Fast.Daemon.Config.Templates;

/// <summary>A node in a template's syntax tree.</summary>
internal abstract record TemplateNode;

/// <summary>Text outside braces.</summary>
internal sealed record TextNode(string Text) : TemplateNode;

/// <summary>A pipeline whose value is printed.</summary>
internal sealed record ActionNode(Pipeline Pipeline) : TemplateNode;

/// <summary><c>if</c>, <c>with</c> or <c>range</c> with an optional <c>else</c>.</summary>
internal sealed record BranchNode(string Word, Pipeline Pipeline, IReadOnlyList<TemplateNode> Body, IReadOnlyList<TemplateNode> Else)
    : TemplateNode;

/// <summary>Commands joined by <c>|</c>. Each command receives the previous command's value as its last argument.</summary>
/// <param name="Variables">
/// The variables that the value is assigned to. In a <c>range</c> with two variables, the first receives the index.
/// </param>
internal sealed record Pipeline(IReadOnlyList<string> Variables, IReadOnlyList<IReadOnlyList<Operand>> Commands);

/// <summary>An operand of a command: a literal, <c>.</c>, a field, a variable, a function or a parenthesized pipeline.</summary>
internal sealed record Operand(TemplateToken Token, Pipeline? Nested = null);
