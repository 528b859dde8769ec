WITH reached AS (
  SELECT email, count(*) AS ads FROM impressions JOIN users USING (user_id) GROUP BY 1
), customer AS (
  SELECT email, max(CASE WHEN brand = 'acme' AND sold_at >= '2026-10-05' THEN 1 ELSE 0 END) AS bought
  FROM customers LEFT JOIN sales USING (customer_id) GROUP BY 1
)
SELECT CASE WHEN ads > 20 THEN 21 WHEN ads > 10 THEN 11 WHEN ads > 5 THEN 6 WHEN ads > 2 THEN 3 ELSE 1 END AS ads_from,
  count(*) AS people, avg(bought) AS rate
FROM reached JOIN customer USING (email)
GROUP BY 1 ORDER BY 1;
