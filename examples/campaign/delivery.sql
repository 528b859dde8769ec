SELECT date_trunc('week', shown_at) AS week, placement, count(DISTINCT user_id) AS reach, count(*) AS impressions,
  1.0 * count(*) / count(DISTINCT user_id) AS frequency
FROM impressions
WHERE shown_at >= '2026-10-05' AND shown_at < '2026-11-30'
GROUP BY 1, 2 ORDER BY 1, 2;
