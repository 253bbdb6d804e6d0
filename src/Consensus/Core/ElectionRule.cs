namespace Consul.Fast.Consensus.Core;

/// <summary>
/// Decides whether votes elect a leader. A quorum alone does not: it may overlap the quorum of a committed entry only in a server that has
/// since lost its disk. Such a server is <see cref="HardState.IsUnproven"/>.
/// </summary>
public static class ElectionRule
{
    /// <summary>
    /// Returns true if the grants are a quorum, and include one from every server that may be the last to have a committed entry. Half of
    /// the voters overlap every quorum, so that many proven grants suffice. Otherwise, every voter must have compared its log.
    /// </summary>
    /// <param name="provenGrants">How many of the grants come from servers that are not unproven.</param>
    public static bool IsWon(int voters, int grants, int provenGrants) =>
        grants > voters / 2 && (2 * provenGrants >= voters || grants == voters);
}
