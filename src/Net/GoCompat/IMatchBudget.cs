namespace Consul.Fast.Net.GoCompat;

/// <summary>Limits the work of matching, across any number of patterns and texts.</summary>
public interface IMatchBudget
{
    /// <summary>Accounts for work, and throws to abort the match when the budget is exhausted.</summary>
    /// <param name="steps">Units of a few nanoseconds each. The count depends only on the pattern and the text.</param>
    void Charge(int steps);
}
