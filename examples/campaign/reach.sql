SELECT date_trunc('week', shown_at) AS week, placement, count(DISTINCT email) AS reach, count(*) AS impressions
FROM impressions JOIN users USING (user_id) JOIN customers USING (email)
WHERE shown_at >= '2026-10-05' AND shown_at < '2026-11-30'
GROUP BY 1, 2 ORDER BY 1, 2;
