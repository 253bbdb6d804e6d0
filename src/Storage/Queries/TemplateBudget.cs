using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.Queries;

/// <summary>
/// Bounds one expansion of a prepared query template. It counts work instead of time, because the state machine expands templates too
/// and must reach the same result on every server.
/// </summary>
internal sealed class TemplateBudget : IMatchBudget
{
    private int _steps;
    private int _inserted;

    /// <exception cref="HilException">The limit is exceeded.</exception>
    public void Charge(int steps)
    {
        _steps += steps;
        if (_steps > TemplateLimits.MaxMatchSteps)
            throw Exceeded($"Template.Regexp is too expensive for this name: the limit is {TemplateLimits.MaxMatchSteps} matching steps");
    }

    /// <summary>Accounts for the value of a variable or of <c>match</c>.</summary>
    /// <exception cref="HilException">The limit is exceeded.</exception>
    public string Insert(string value)
    {
        _inserted += value.Length;
        return _inserted <= TemplateLimits.MaxInsertedLength
            ? value : throw Exceeded($"Template expansion is too large: the limit is {TemplateLimits.MaxInsertedLength} characters");
    }

    public static HilException Exceeded(string message) => new(message) { ExceedsLimit = true };
}
