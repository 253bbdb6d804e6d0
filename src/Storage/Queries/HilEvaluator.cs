using System.Globalization;
using System.Text;

namespace Consul.Fast.Storage.Queries;

/// <summary>
/// Evaluates HIL templates. Evaluation never short-circuits, so an invalid template fails regardless of which branch is taken. Values are
/// implicitly converted to the type an operation requires, where possible.
/// </summary>
internal sealed class HilEvaluator(IReadOnlyDictionary<string, string> variables, Func<long, string> match, TemplateBudget budget)
{
    /// <exception cref="HilException">A name is unknown, or a value has the wrong type.</exception>
    public string Fill(HilNode text) => (string)ConvertTo(typeof(string), Evaluate(text));

    private object Evaluate(HilNode node) => node switch
    {
        HilValue value => value.Value,
        HilVariable variable => Variable(variable),
        HilIndex index => Index(index),
        HilText text => Join(text),
        HilCall call => Call(call),
        HilChoice choice => Choose(choice, Evaluate(choice.Condition), Evaluate(choice.Then), Evaluate(choice.Else)),
        HilOperation operation => Apply(operation, Evaluate(operation.Left), Evaluate(operation.Right)),
        _ => throw new InvalidOperationException($"no way to evaluate {node.GetType().Name}"),
    };

    private string Variable(HilVariable variable) => variables.TryGetValue(variable.Name, out string? value)
        ? budget.Insert(value)
        : throw new HilException($"{variable.At}: unknown variable accessed: {variable.Name}");

    private string Index(HilIndex index)
    {
        Variable(index.Target);
        Evaluate(index.Key);
        throw CreateError(index, "invalid index operation into non-indexable type: TypeString");
    }

    private string Join(HilText text)
    {
        var joined = new StringBuilder();
        foreach (HilNode part in text.Parts) joined.Append((string)ConvertTo(typeof(string), Evaluate(part)));
        return joined.ToString();
    }

    private string Call(HilCall call)
    {
        if (call.Function != "match") throw new HilException($"{call.At}: unknown function called: {call.Function}");
        if (call.Arguments.Count != 1) throw new HilException($"{call.At}: match: expected 1 arguments, got {call.Arguments.Count}");
        object argument = Evaluate(call.Arguments[0]);
        if (argument is bool) throw CreateError(call, "match: argument 1 should be type int, got type bool");
        return budget.Insert(match((long)ConvertTo(typeof(long), argument)));
    }

    /// <summary>
    /// Evaluates a conditional. Both branches are converted to the first branch's type, or to the second's if the first is a string.
    /// </summary>
    private static object Choose(HilChoice choice, object condition, object then, object @else)
    {
        if (!CanConvert(condition, typeof(bool))) throw CreateError(choice, $"condition must be type bool, not {Describe(condition)}");
        bool verdict = (bool)ConvertTo(typeof(bool), condition);
        Type type = (then is string ? @else : then).GetType();
        if (!CanConvert(then, type) || !CanConvert(@else, type))
            throw CreateError(choice, $"true and false expression types must match; have {Describe(then)} and {Describe(@else)}");
        (then, @else) = (ConvertTo(type, then), ConvertTo(type, @else));
        return verdict ? then : @else;
    }

    private static object Apply(HilOperation operation, object left, object right)
    {
        bool isLogical = operation.Sign is "&&" or "||";
        // The first operand decides the type of the comparison.
        Type type = isLogical ? typeof(bool) : operation.Sign is "==" or "!=" ? left.GetType()
            : left is double || right is double ? typeof(double) : typeof(long);
        if (!CanConvert(left, type)) throw Mismatch(operation, 1, type, left);
        if (!CanConvert(right, type)) throw Mismatch(operation, 2, type, right);
        (left, right) = (ConvertTo(type, left), ConvertTo(type, right));
        return (operation.Sign, left, right) switch
        {
            ("==", _, _) => left.Equals(right),
            ("!=", _, _) => !left.Equals(right),
            ("&&", bool a, bool b) => a && b,
            ("||", bool a, bool b) => a || b,
            (_, double a, double b) => Calculate(operation.Sign, a, b),
            _ => Calculate(operation.Sign, (long)left, (long)right),
        };
    }

    private static HilException Mismatch(HilOperation operation, int index, Type type, object value)
    {
        string what = operation.Sign is "&&" or "||"
            ? $"logical operators require boolean operands, not {GetName(value.GetType())}"
            : $"operand {index} should be {GetName(type)}, got {GetName(value.GetType())}";
        return CreateError(operation, what);
    }

    private static object Calculate(string sign, double left, double right) => sign switch
    {
        "+" => left + right,
        "-" => left - right,
        "*" => left * right,
        "/" => left / right,
        "%" => throw new HilException("modulo cannot be used with floats"),
        "<" => left < right,
        "<=" => left <= right,
        ">" => left > right,
        _ => left >= right,
    };

    private static object Calculate(string sign, long left, long right) => sign switch
    {
        "+" => unchecked(left + right),
        "-" => unchecked(left - right),
        "*" => unchecked(left * right),
        "/" or "%" when right == 0 => throw new HilException("__builtin_IntMath: divide by zero"),
        // Dividing the minimum value by -1 is the only division that overflows.
        "/" when right == -1 => unchecked(-left),
        "%" when right == -1 => 0L,
        "/" => left / right,
        "%" => left % right,
        "<" => left < right,
        "<=" => left <= right,
        ">" => left > right,
        _ => left >= right,
    };

    /// <summary>
    /// Returns whether a conversion exists. Strings convert to and from every type; booleans and numbers do not convert to each other.
    /// </summary>
    private static bool CanConvert(object value, Type type) =>
        value is string || type == typeof(string) || (value is bool == (type == typeof(bool)));

    private static object ConvertTo(Type type, object value) => value switch
    {
        _ when value.GetType() == type => value,
        string text when type == typeof(long) => GoNumber.ParseInteger(text),
        string text when type == typeof(double) => GoNumber.ParseFloat(text),
        string text => GoNumber.ParseFlag(text),
        double number when type == typeof(long) => number is >= long.MinValue and < long.MaxValue ? (long)number : long.MinValue,
        long number when type == typeof(double) => (double)number,
        bool flag => flag ? "true" : "false",
        long number => number.ToString(CultureInfo.InvariantCulture),
        _ => GoNumber.Format((double)value),
    };

    private static HilException CreateError(HilNode node, string what) => new($"At column {node.At.Column}, line {node.At.Line}: {what}");

    private static string Describe(object value) =>
        value switch { bool => "type bool", long => "type int", double => "type float", _ => "type string" };

    private static string GetName(Type type) =>
        type == typeof(bool) ? "TypeBool" : type == typeof(long) ? "TypeInt" : type == typeof(double) ? "TypeFloat" : "TypeString";
}
