using System.Text;

namespace Consul.Fast.Daemon.Config.Templates;

/// <summary>Evaluates one parsed template.</summary>
/// <param name="all">The addresses that the interface functions select from.</param>
/// <param name="maxLength">The longest result or intermediate string, in characters.</param>
internal sealed class TemplateEvaluator(IReadOnlyList<InterfaceAddress> all, int maxLength)
{
    /// <summary>The maximum number of commands and loop iterations, which nested loops multiply.</summary>
    public const int MaxSteps = 100_000;

    private readonly StringBuilder _result = new();
    private readonly Dictionary<string, object> _variables = new(StringComparer.Ordinal);
    private int _steps;

    /// <param name="data">The value of <c>.</c>: a list of addresses, or a dictionary of strings for <c>.Field</c>.</param>
    /// <exception cref="TemplateException">The template cannot be evaluated.</exception>
    public string Run(IReadOnlyList<TemplateNode> nodes, object data)
    {
        _variables["$"] = data;
        Print(nodes, data);
        return _result.ToString();
    }

    private void Print(IReadOnlyList<TemplateNode> nodes, object dot)
    {
        foreach (TemplateNode node in nodes)
        {
            switch (node)
            {
                case TextNode text: _result.Append(text.Text); break;
                case ActionNode action:
                    object value = Evaluate(action.Pipeline, dot);
                    if (action.Pipeline.Variables.Count == 0) _result.Append(TemplateValue.Format(value));
                    break;
                case BranchNode branch: PrintBranch(branch, dot); break;
            }

            CheckLength(_result.Length);
        }
    }

    private void PrintBranch(BranchNode branch, object dot)
    {
        object value = Evaluate(branch.Pipeline, dot);
        if (!TemplateValue.IsTrue(value)) Print(branch.Else, dot);
        else if (branch.Word == "if") Print(branch.Body, dot);
        else if (branch.Word == "with") Print(branch.Body, value);
        else PrintRange(branch, value);
    }

    private void PrintRange(BranchNode branch, object value)
    {
        if (value is not IReadOnlyList<InterfaceAddress> list)
        {
            throw new TemplateException($"range can't iterate over {TemplateValue.Format(value)}");
        }

        IReadOnlyList<string> variables = branch.Pipeline.Variables;
        for (int i = 0; i < list.Count; i++)
        {
            CountStep();
            if (variables.Count > 1) _variables[variables[0]] = (long)i;
            if (variables.Count > 0) _variables[variables[^1]] = list[i];
            Print(branch.Body, list[i]);
        }
    }

    private object Evaluate(Pipeline pipeline, object dot)
    {
        object? value = null;
        foreach (IReadOnlyList<Operand> command in pipeline.Commands)
        {
            CountStep();
            value = EvaluateCommand(command, dot, value);
            if (value is string text) CheckLength(text.Length);
        }

        foreach (string variable in pipeline.Variables) _variables[variable] = value!;
        return value!;
    }

    private object EvaluateCommand(IReadOnlyList<Operand> command, object dot, object? piped)
    {
        if (command[0].Token.Kind != TemplateTokenKind.Word)
        {
            if (command.Count == 1 && piped is null) return EvaluateOperand(command[0], dot);
            throw new TemplateException($"can't give argument to non-function {command[0].Token.Text}");
        }

        var arguments = new List<object>();
        foreach (Operand operand in command.Skip(1)) arguments.Add(EvaluateOperand(operand, dot));
        if (piped is not null) arguments.Add(piped);
        return TemplateFunctions.Call(command[0].Token.Text, arguments, all);
    }

    private void CountStep()
    {
        if (++_steps > MaxSteps) throw new TemplateException($"template takes too many steps: the limit is {MaxSteps}");
    }

    private void CheckLength(int length)
    {
        if (length > maxLength) throw new TemplateException($"template expansion is too large: the limit is {maxLength} characters");
    }

    private object EvaluateOperand(Operand operand, object dot) => operand.Token.Kind switch
    {
        TemplateTokenKind.Text => operand.Token.Text,
        TemplateTokenKind.Number => operand.Token.Number,
        TemplateTokenKind.Dot => dot,
        TemplateTokenKind.Field => (dot as IReadOnlyDictionary<string, string>)?.GetValueOrDefault(operand.Token.Text[1..])
            ?? throw new TemplateException($"can't evaluate field {operand.Token.Text[1..]}"),
        TemplateTokenKind.Open => Evaluate(operand.Nested!, dot),
        TemplateTokenKind.Variable => _variables.GetValueOrDefault(operand.Token.Text)
            ?? throw new TemplateException($"undefined variable \"{operand.Token.Text}\""),
        _ => TemplateFunctions.Call(operand.Token.Text, [], all),
    };
}
