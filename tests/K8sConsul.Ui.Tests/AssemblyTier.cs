[assembly: Tier(Tier.Ci)]
