-- Spend by age
SELECT age_group, sum(spend) AS cents FROM retail.purchase GROUP BY 1 ORDER BY 1
